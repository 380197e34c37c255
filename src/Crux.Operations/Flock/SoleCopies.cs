using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Replication;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Flock;

/// <summary>The volumes with two copies whose only current one is on a node.</summary>
public static class SoleCopies
{
    /// <summary>Why the node must stay on, in sentences; null if no such volume needs it.</summary>
    public static string? Judge(IEnumerable<VolumeState> volumes, ByteString node)
    {
        var sole = volumes.Where(it =>
            it.Replicas?.Copies is [var primary, var secondary]
            && primary.NodeId == node
            && secondary.State != CopyStates.Current
        );
        return sole.Select(it => it.Id).ToList() is [_, ..] ids
            ? $"It has the only current copy of {PlacementText.Names(ids)}. Wait until 'crux volume ls' shows two."
            : null;
    }

    internal static async Task<string?> JudgeAsync(Session session, NodeId node, CancellationToken cancellationToken)
    {
        try
        {
            var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
            return Judge(
                (await new PlacementClient(session).GetStateAsync(request, cancellationToken)).Volumes,
                ReplicaSets.BytesOf(node)
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            // The node runs without placement.
            return null;
        }
    }
}
