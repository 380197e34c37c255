using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Says when there are too many instances to show each.</summary>
public static class SummaryText
{
    /// <summary>More instances than this are summarized.</summary>
    public const int MaxInstances = 200;

    /// <summary>Whether the state is a summary of too many instances to show, and so may lack some.</summary>
    public static bool IsAbridged(PlacementState state) => state.Total?.Instances > MaxInstances;
}
