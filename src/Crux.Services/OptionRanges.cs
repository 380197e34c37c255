using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;

namespace Crux.Services;

/// <summary>Checks options against the ranges in their attributes.</summary>
internal static class OptionRanges
{
    /// <exception cref="ValidationException">A value is out of its range.</exception>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2026",
        Justification = "The daemon's Packaging/Settings.xml keeps the types of options."
    )]
    public static void Demand(object options) =>
        Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);
}
