using System.Collections.Immutable;

namespace Crux.Machines.Health;

/// <summary>One line of a health report.</summary>
public sealed record HealthLine
{
    /// <summary>What it is about.</summary>
    public required HealthLevel Level { get; init; }

    /// <summary>The instance, api, node or group.</summary>
    public required string Name { get; init; }

    /// <summary>The node's name, where the line is about one place.</summary>
    public string Node { get; init; } = "";

    /// <summary>How it stands now; of many the best that one of them does.</summary>
    public HealthState State { get; init; }

    /// <summary>"crashing" or "degraded" where proctor says so of a service; otherwise empty.</summary>
    public string Condition { get; init; } = "";

    /// <summary>Why, in words; empty where it is up or the line is about many.</summary>
    public string Reason { get; init; } = "";

    /// <summary>How many are up now.</summary>
    public int Up { get; init; }

    /// <summary>How many there are, those that left on purpose left aside.</summary>
    public int Expected { get; init; }

    /// <summary>The window's time by state, summed over all that the line is about.</summary>
    public HealthTally Tally { get; init; }

    /// <summary>How often anything changed.</summary>
    public int ChangeCount { get; init; }

    /// <summary>The window in signs: up '=', draining '~', down 'x', down and up '/', unknown '?', left '-', not on record ' '.</summary>
    public string Timeline { get; init; } = "";

    /// <summary>The changes in the window and the one before it, where the line is about one place.</summary>
    public ImmutableArray<HealthChange> Changes { get; init; } = [];

    /// <summary>The same line from a node that no leader keeps informed.</summary>
    public HealthLine Unconfirmed() => State == HealthState.Left ? this : this with { State = HealthState.Unknown, Reason = "" };

    /// <summary>A service's line with proctor's counts, in which an instance and its replacement are one.</summary>
    internal HealthLine CountedBy(PlacedService? service) => service is not { Wanted: > 0 } ? this : this with
    {
        State = service.Serving > 0 ? HealthState.Up : HealthState.Down,
        Condition = service.Condition,
        Up = service.Serving,
        Expected = service.Wanted,
    };
}
