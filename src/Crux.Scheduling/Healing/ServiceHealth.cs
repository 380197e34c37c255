using System.Collections.Immutable;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Healing;

/// <summary>What proctor has concluded from the crashes and the failed checks of one service's instances.</summary>
public sealed record ServiceHealth
{
    public static ServiceHealth Untroubled { get; } = new();

    /// <summary>The ids of the instances that keep crashing. One stays here until it has served for a while.</summary>
    public IReadOnlySet<string> Crashing { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>Those of them that should be tried on another node now.</summary>
    public IReadOnlySet<Slot> Moving { get; init; } = ImmutableHashSet<Slot>.Empty;

    /// <summary>The nodes on which it has kept crashing.</summary>
    public IReadOnlySet<NodeId> Avoided { get; init; } = ImmutableHashSet<NodeId>.Empty;

    /// <summary>The ids of the instances that are to be replaced where they are, because they stay unhealthy.</summary>
    public IReadOnlySet<string> Restarting { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>What proctor has done about it and will do, in sentences for <c>crux why</c>.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>When it may change with no new report.</summary>
    public Instant Due { get; init; } = Instant.Never;
}
