using System.Collections.Immutable;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Pairs;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>What the last step of one service found. Immutable: snapshots share it.</summary>
public sealed record ServiceOutcome(string Name, ServiceVersions? Versions)
{
    /// <summary>Null if no list runs it, or its version can't be read.</summary>
    public ServicePlan? Plan { get; init; }

    /// <summary>Instances that match the plan and are ready.</summary>
    public int Ready { get; init; }

    /// <summary>From when <c>at most</c> counts: its first start, or the last fall of <see cref="ReadyIndexes"/>. Null before a start.</summary>
    public Instant? AwaitedSince { get; init; }

    /// <summary>Indexes that have a ready instance of any version, which is what <c>after</c> counts.</summary>
    public int ReadyIndexes { get; init; }

    public Availability Availability { get; init; }

    /// <summary>Whether its rollout has replaced all instances, and only watches them.</summary>
    public bool IsWatched { get; init; }

    /// <summary>Like <see cref="ReadyIndexes"/>, without the indexes of a server that have exited.</summary>
    public int ServingIndexes { get; init; }

    /// <summary>Whether it has a port or a check, so that an exit with 0 is no success.</summary>
    public bool IsServer => Plan?.Service.Program is { IsJob: false } and ({ Ports.Count: > 0 } or { Check: not null });

    /// <summary>Instances beyond one for each index.</summary>
    public int Replacing { get; init; }

    public string WaitsFor { get; init; } = "";

    /// <summary>The envoy and its reason, if it has held up every change for long; otherwise empty.</summary>
    public string OverdueEnvoy { get; init; } = "";

    /// <summary>Why a node refuses it; empty if none does.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>Whether a replacement waits because no node would accept its signature.</summary>
    public bool NeedsSignature { get; init; }

    public RolloutState? Rollout { get; init; }

    public JobState? Job { get; init; }

    /// <summary>The name of a lost node that may still run the job, or have finished it; empty if there is none.</summary>
    public string LostJobNode { get; init; } = "";

    /// <summary>Null unless it has one. Group info may not have it yet.</summary>
    public PlaceRecord? Places { get; init; }

    /// <summary>The ids of the instances that stay only until they are replaced.</summary>
    public IReadOnlySet<string> Outdated { get; init; } = new HashSet<string>();

    /// <summary>See <see cref="ServiceStep.OutOfPlace"/>.</summary>
    public IReadOnlyDictionary<string, string> OutOfPlace { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether proctor wants an instance stopped, and its dean has not taken that share yet.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Whether an instance on a draining node waits for the node's other instances to exit.</summary>
    public bool StopsLast { get; init; }

    /// <summary>The ids of the crashed instances that proctor may yet try on another node, or is moving.</summary>
    public IReadOnlySet<string> Movable { get; init; } = ImmutableHashSet<string>.Empty;

    /// <summary>An instance of which the kernel has recently killed or refused a process; null if there is none.</summary>
    public PlacedInstance? Limited { get; init; }

    /// <summary>What its rollout and its replacements ask of each node.</summary>
    public IReadOnlyDictionary<NodeId, Duties> Duties { get; init; } = new Dictionary<NodeId, Duties>();

    /// <summary>The changes to its job and its volumes that group info has yet to take.</summary>
    public IReadOnlyList<InfoWrite> Writes { get; init; } = [];

    /// <summary>The same for its rollout, with the documents that it needs; null if there are none.</summary>
    public InfoTransaction? RolloutChange { get; init; }

    /// <summary>The same for the moves and the copies of its volumes.</summary>
    public IReadOnlyList<InfoTransaction> MoveChanges { get; init; } = [];

    /// <summary>What those moves wait for, by api and index.</summary>
    public IReadOnlyDictionary<string, string> MovesWaitFor { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>By api and index, for its folders that have two copies or should have.</summary>
    public IReadOnlyDictionary<string, PairNote> CopyNotes { get; init; } = ImmutableDictionary<string, PairNote>.Empty;

    /// <summary>When it must be stepped again even if nothing changes.</summary>
    public Instant Due { get; init; } = Instant.Never;

    /// <summary>Whether a request has yet to reach its record. In a horde that can't be trusted none will.</summary>
    public bool HasRequest => Versions is { HasRequest: true, Untrusted: null };

    /// <summary>Whether it may wait for an absent node, as jobs, volumes and places do.</summary>
    public bool ReadsAbsentNodes =>
        Places is not null
        || Plan is null or { Service.Program: { IsJob: true } or { HasStorage: true } or { NamedVolumes.Count: > 0 } };

    /// <summary>Whether an instance counts in <see cref="ServingIndexes"/>.</summary>
    public bool Serves(PlacedInstance instance) => IsServer ? instance.IsServing : instance.IsReady;

    /// <summary>Whether it could use room that another service frees.</summary>
    public bool LacksRoom => Plan is { Unplaced: > 0 } or { Misplaced.Count: > 0 };
}
