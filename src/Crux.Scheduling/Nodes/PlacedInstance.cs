using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Machines.Registry;

namespace Crux.Scheduling.Nodes;

/// <summary>An assignment, its node, and its state as one of <see cref="InstanceStates"/>.</summary>
/// <param name="Stage">As proctor wants it; the report has the one that the node knows.</param>
/// <param name="Report">Null before its dean has reported it, and while its node is away.</param>
public sealed record PlacedInstance(
    NodeId Node,
    Assignment Assignment,
    string State,
    TrafficStage Stage,
    InstanceReport? Report
)
{
    public Slot Slot => new(Assignment.Service, Assignment.Index, Node);

    /// <summary>The resources that it holds.</summary>
    public ProgramSettings Reserved =>
        new()
        {
            CpuMillis = Assignment.CpuMillis,
            MemoryBytes = Assignment.MemoryBytes,
            ReservedCpuMillis = Assignment.BookedCpuMillis(),
            ReservedMemoryBytes = Assignment.BookedMemoryBytes(),
            DiskBytes = Assignment.DiskBytes,
            Ports = [.. Assignment.FixedPorts.Select(port => ("", port))],
        };

    /// <summary>What the kernel has recently done to it; null if nothing. Throttling is what a CPU limit is for, so it does not count.</summary>
    public KernelActionKind? KernelHarm =>
        Report?.Status.KernelActions is { Count: > 0 } actions
            ? actions.FirstOrDefault(action => action is { Recent: true, Kind: not KernelActionKind.Throttled })?.Kind
            : null;

    public bool IsServing => State == InstanceStates.Serving;

    /// <summary>Whether it serves, or may do so soon: it has neither crashed nor ended.</summary>
    public bool IsUp => State is not (InstanceStates.Backoff or InstanceStates.Failed or InstanceStates.Exited);

    /// <summary>Serving, or finished as its restart policy allows.</summary>
    public bool IsReady => State is InstanceStates.Serving or InstanceStates.Exited;
}
