namespace Crux.Khan.Model;

/// <summary>One <c>run</c>, <c>once</c> or <c>every</c> statement: what should run, how many times, and where.</summary>
public sealed record Service
{
    /// <summary>The api, such as <c>ntp2</c>. A flock has one service of each name.</summary>
    public required string Name { get; init; }

    /// <summary>The instance, if the statement names a version.</summary>
    public InstanceName? Instance { get; init; }

    /// <summary>The line on which the statement starts.</summary>
    public int Line { get; init; }

    /// <summary>The column of its name.</summary>
    public int Column { get; init; }

    /// <summary>The statement with standard spacing and no comments, one entry for each line.</summary>
    public IReadOnlyList<string> Lines { get; init; } = [];

    /// <summary>How many; not used with <see cref="On"/>.</summary>
    public Count Count { get; init; } = new Count.Number(1);

    /// <summary>The lower bound of the count.</summary>
    public int Min { get; init; }

    /// <summary>The upper bound of the count.</summary>
    public int Max { get; init; } = KhanList.MaxCount;

    /// <summary>If set, one instance runs on each node of it.</summary>
    public NodeSet? On { get; init; }

    /// <summary>Sets that a node must be in.</summary>
    public IReadOnlyList<NodeSet> Where { get; init; } = [];

    /// <summary>Attributes whose value no two instances may share; <c>node</c> is the node itself.</summary>
    public IReadOnlyList<string> Apart { get; init; } = [];

    /// <summary>The full names of the services with which it shares no node. The rule binds those services too.</summary>
    public IReadOnlyList<string> ApartFrom { get; init; } = [];

    /// <summary>What makes one allowed node better than another.</summary>
    public IReadOnlyList<Preference> Preferences { get; init; } = [];

    /// <summary>What must be serving before an instance starts.</summary>
    public IReadOnlyList<Prerequisite> After { get; init; } = [];

    /// <summary>Set for an <c>every</c> job.</summary>
    public Schedule? Schedule { get; init; }

    /// <summary>Sets that a node must be in because of what the program is. Their text is the rule that <c>crux why</c> shows.</summary>
    public IReadOnlyList<NodeSet> Needs { get; init; } = [];

    /// <summary>The nodes of its horde; null for all. Its text is the rule that <c>crux why</c> shows.</summary>
    public NodeSet? Within { get; init; }

    /// <summary>What it shares with the other services of its horde. No new instance is placed beyond it.</summary>
    public Resources? Quota { get; init; }

    /// <summary>The statement's block.</summary>
    public ProgramSettings Program { get; init; } = new();

    /// <summary>Whether the number of its instances depends on the nodes, so that it can change with no change of the statement.</summary>
    public bool CountsNodes => On is not null || (Min < Max && Count.CountsNodes);

    /// <summary>Whether it never asks for more than one instance.</summary>
    public bool IsSingle =>
        On is null
        && (Max <= 1 || this is { Count: Count.Number { Value: <= 1 }, Min: <= 1, Program.Load.Scales: false });

    /// <summary>Whether it stops while it is idle, and a request starts it. One with a count of 0 stays stopped.</summary>
    public bool Sleeps =>
        this
            is {
                Program: { Load.SleepAfter.Ticks: > 0, Routes.Count: > 0 },
                Max: > 0,
                Count: not Count.Number { Value: 0 }
            };

    /// <summary>Whether its count depends on its load.</summary>
    public bool FollowsLoad => Program.Load.Scales || Sleeps;

    /// <summary>Whether an instance must have exited before its replacement starts.</summary>
    /// <remarks>Replicas that write to a named volume do so at the same time anyway, so they may overlap.</remarks>
    public bool StopsFirst =>
        Program.IsStopFirst
        || Program.StorageMounts.Any()
        || (IsSingle && Program.NamedVolumes.Any(mount => mount.IsStorage));

    /// <summary>The services whose placement this one's depends on.</summary>
    public IReadOnlyList<string> PlacedAfter()
    {
        var near = Preferences.Select(preference => preference.Near).Append(Program.Beside).OfType<string>();
        return
        [
            .. near.Union(Sets().OfType<NodeSet.NodesOf>().Select(set => set.Service)).Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Every set that the statement uses, with all of its parts, each once.</summary>
    public IEnumerable<NodeSet> Sets()
    {
        var seen = new HashSet<NodeSet>(ReferenceEqualityComparer.Instance);
        var own = Where
            .Concat(Count.Sets)
            .Concat(Preferences.Select(preference => preference.Set).Append(On).OfType<NodeSet>());
        var open = new Stack<NodeSet>(own);
        while (open.TryPop(out var set))
        {
            yield return set;
            foreach (var part in set.Parts.Where(seen.Add))
                open.Push(part);
        }
    }
}
