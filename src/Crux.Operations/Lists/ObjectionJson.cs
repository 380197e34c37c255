using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>A reason why <c>crux apply</c> would refuse a list.</summary>
/// <param name="Service">Null if it concerns the whole list.</param>
/// <param name="Flag">The option that overrides it; null if none does.</param>
public sealed record ObjectionJson(string? Service, string Text, string? Flag)
{
    public static ObjectionJson Of(ListObjection objection) =>
        new(
            objection.Service.Length > 0 ? objection.Service : null,
            objection.Text,
            objection.Flag.Length > 0 ? objection.Flag : null
        );
}
