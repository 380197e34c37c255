namespace Crux.Scheduling.Nodes;

/// <summary>One instance on one node, which proctor has assigned, or the dean reports, or both.</summary>
/// <param name="Service">Empty for an instance of the node's own list.</param>
public sealed record InstanceRecord(NodeId Node, string Id, string Service)
{
    /// <summary>Null unless it is in the node's share.</summary>
    public Assignment? Assignment { get; init; }

    /// <summary>Null if it is active.</summary>
    public Traffic? Traffic { get; init; }

    public InstanceReport? Report { get; init; }

    /// <summary>The assignment that the dean has reported. A dean no longer tells it once the instance is being stopped.</summary>
    public Assignment? Origin { get; init; }

    public bool HasExited => InstanceStates.Of(Report) == InstanceStates.Stopped;

    /// <summary>Whether it is assigned and on its way to its first check, without any trouble so far.</summary>
    public bool IsComing => Assignment is not null && (Report is null || Report.IsComing());

    /// <summary>Whether it is no longer assigned, and the dean has not reported it as stopped.</summary>
    public bool IsLeaving => Assignment is null && Report is { Local: false, Refusal: "" } && !HasExited;
}
