using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>How a list is applied.</summary>
public sealed record ApplyTerms(ListOverrides Overrides, ListConditions Conditions, WaitChoice Wait)
{
    /// <summary>No override, no condition, and no wait.</summary>
    public static ApplyTerms Plain { get; } = new(new(), new(), WaitChoice.None);
}
