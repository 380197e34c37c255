using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Scheduling;

/// <summary>The words in <see cref="InstanceState.State"/>, which are also those of <c>crux ps</c>.</summary>
public static class InstanceStates
{
    /// <summary>Assigned, and not yet handed to picket.</summary>
    public const string Pending = "pending";

    /// <summary>Its node is away.</summary>
    public const string Unknown = "unknown";

    /// <summary>It has not passed its check yet.</summary>
    public const string Starting = "starting";

    /// <summary>It passes its check.</summary>
    public const string Serving = "serving";

    /// <summary>It has served, and its check fails now.</summary>
    public const string Unhealthy = "unhealthy";

    /// <summary>It exited, and will be started again.</summary>
    public const string Backoff = "backoff";

    /// <summary>It exited with 0, and will not be started again.</summary>
    public const string Exited = "exited";

    /// <summary>It exited with an error, and will not be started again.</summary>
    public const string Failed = "failed";

    /// <summary>It was stopped, and all its processes have exited.</summary>
    public const string Stopped = "stopped";

    /// <summary>The list of the instances that come from a node's own list.</summary>
    public const string LocalList = "(node)";

    /// <summary>Whether an instance in this state should serve or succeed, and is not simply on its way there.</summary>
    public static bool IsTroubled(string state) => state is Backoff or Failed or Unknown or Unhealthy or "no-lease";

    internal static string Of(InstanceReport? report) =>
        report is not { Started: true }
            ? Pending
            : report.Status.Phase switch
            {
                InstancePhase.Starting => Starting,
                InstancePhase.Serving => Serving,
                InstancePhase.Unhealthy => Unhealthy,
                InstancePhase.Backoff => Backoff,
                InstancePhase.Exited => Exited,
                InstancePhase.Failed => Failed,
                InstancePhase.NoLease => "no-lease",
                InstancePhase.Stopping => "stopping",
                InstancePhase.Stopped => Stopped,
                _ => Unknown,
            };

    /// <summary>A dean's report of one instance, as an operator sees it.</summary>
    public static InstanceState Describe(NodeId node, NodeInventory inventory, InstanceReport report) =>
        new()
        {
            Name = ServiceNames.ApiOf(report.Status.Instance),
            List = report.Local ? LocalList : report.Assignment?.List ?? "",
            NodeId = Google.Protobuf.ByteString.CopyFrom(node.ToArray()),
            Node = inventory.Name,
            Address = inventory.Address,
            State = Of(report),
            Status = report.Status,
            Stage = Assignments.StageOf(report.Traffic).ToString().ToLowerInvariant(),
        };

    public static bool Matches(StateRequest request, InstanceState instance) =>
        !request.OnlySummary
        && (request.IncludeStopped || instance.State != Stopped)
        && (
            request.Service.Length == 0
            || request.Service == instance.Name
            || request.Service == instance.Status.Instance
        )
        && ServiceNames.IsIn(request.Horde, instance.Name)
        && (!request.HasIndex || request.Index == instance.Status.Index)
        && (request.List.Length == 0 || request.List == instance.List)
        && (
            request.Node.Length == 0
            || request.Node == instance.Node
            || request.Node == Convert.ToHexStringLower(instance.NodeId.Span)
        );
}
