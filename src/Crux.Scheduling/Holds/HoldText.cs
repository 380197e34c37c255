using Crux.Intent;

namespace Crux.Scheduling.Holds;

/// <summary>Says why proctor holds back.</summary>
internal static class HoldText
{
    private const int MaxNamed = 8;

    private const string InDoubt =
        "Until the hold is released, the scheduler stops nothing, runs no job and binds no volume.";

    public static string ReasonOf(HoldCause cause, IReadOnlyList<Absence> awaited) =>
        cause switch
        {
            HoldCause.PowerCut => $"The flock has restarted, and {Missing(awaited)}",
            HoldCause.ManyMissing => $"A large part of the flock went missing, and {Missing(awaited)}",
            HoldCause.Restore => $"The store was restored from a backup, which may be older than what runs. {InDoubt}",
            _ => $"The store is not the store that the nodes last obeyed, so it may lack what they run. {InDoubt}",
        };

    /// <summary>The first names, and how many more there are.</summary>
    public static string Names(IEnumerable<string> names)
    {
        var all = names.Order(StringComparer.Ordinal).ToList();
        return string.Join(", ", all.Take(MaxNamed))
            + (all.Count > MaxNamed ? $" and {all.Count - MaxNamed} more" : "");
    }

    private static string Missing(IReadOnlyList<Absence> awaited) =>
        $"the scheduler waits for {Names(awaited.Select(it => it.Record.Name))}. Until then it changes only services of which nothing runs.";
}
