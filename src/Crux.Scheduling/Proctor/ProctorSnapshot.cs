using System.Collections.Immutable;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Load;

namespace Crux.Scheduling.Proctor;

/// <summary>Proctor's state after a step. Immutable, so reads and leases never wait for the next one.</summary>
public sealed record ProctorSnapshot(
    Situation Situation,
    ImmutableSortedDictionary<string, ServiceOutcome> Outcomes,
    PlanningTable Table
)
{
    /// <summary>The revision up to which every change has been planned.</summary>
    public long PlannedRevision { get; init; }

    /// <summary>The revision up to which every request has also been taken into its rollout.</summary>
    public long TakenRevision { get; init; }

    /// <summary>Whether a change of the intent is still being planned.</summary>
    public bool HasUnplanned => PlannedRevision < Situation.Intent.Revision;

    /// <summary>Null if there is none. Nobody changes it.</summary>
    public HoldState? Hold { get; init; }

    /// <inheritdoc cref="ProctorMachine.Load"/>
    public IReadOnlyDictionary<string, LoadStatus> Load { get; init; } = ImmutableDictionary<string, LoadStatus>.Empty;

    public IReadOnlyList<Absence> Awaited { get; init; } = [];

    /// <summary>Why proctor's decisions are not stored; empty if they are.</summary>
    public string StoreProblem { get; init; } = "";

    /// <summary>Whether every member has reported that it never obeyed a proctor, so that no lease can be inherited.</summary>
    public bool IsFirstProctor { get; init; }

    /// <summary>See <see cref="Proctor.IngressNodes.Chosen"/>.</summary>
    public IReadOnlySet<NodeId>? IngressNodes { get; init; }

    /// <summary>What <c>crux status</c> warns of on every node.</summary>
    public IEnumerable<string> Warnings
    {
        get
        {
            if (Hold is not null)
                yield return $"The scheduler is on hold. {Hold.Reason} See 'crux hold'.";
            if (StoreProblem.Length > 0)
                yield return $"The scheduler can't store its decisions, so changes wait. {StoreProblem}";
        }
    }
}
