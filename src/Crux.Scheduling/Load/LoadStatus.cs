using Crux.Intent;

namespace Crux.Scheduling.Load;

/// <summary>What the last look at one service's load has found.</summary>
/// <param name="Record">Nobody changes it.</param>
public sealed record LoadStatus(CountRecord Record, LoadLimit Limit)
{
    /// <summary>The average share of the <c>cpu</c> line; null if no warm instance is measured.</summary>
    public int? CpuPercent { get; init; }

    /// <summary>Of all instances together; null unless every ingress node counts them.</summary>
    public double? Requests { get; init; }

    /// <summary>Whether requests have given up waiting for it to wake.</summary>
    public bool IsLateToWake { get; init; }

    /// <summary>The rule that last kept a further instance from a node.</summary>
    public string Shortage { get; init; } = "";
}
