namespace Crux.Scheduling.Pairs;

/// <summary>What proctor's last step has found about the copies of one folder. Each text is a phrase, and empty if all is well.</summary>
public sealed record PairNote
{
    /// <summary>Why it does not get the new copy that it needs.</summary>
    public string Shortage { get; init; } = "";

    /// <summary>Why the secondary's node could not run the services.</summary>
    public string TakeoverProblem { get; init; } = "";

    /// <summary>What a switchover or a conversion waits for.</summary>
    public string Delay { get; init; } = "";
}
