namespace Crux.Scheduling.Services;

/// <summary>What follows for one service, at one step, from those that it comes <c>after</c>.</summary>
public sealed record OrderFacts
{
    public static OrderFacts Free { get; } = new();

    /// <summary>What a new instance waits for, in words; null if nothing.</summary>
    public string? Unmet { get; init; }

    public OrderWait Wait { get; init; }

    /// <summary>What a sidecar waits for of its own main service. That holds for every start, also after a loss.</summary>
    public string? UnmetOfMain { get; init; }

    /// <summary>Whether a dependency, direct or not, lacks an instance that Crux is replacing or that a node has taken with it.</summary>
    public bool IsInterrupted { get; init; }

    /// <summary>Whether a dependency has an instance that is not ready, for whatever reason.</summary>
    public bool IsShort { get; init; }
}
