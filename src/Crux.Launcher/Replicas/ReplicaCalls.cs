using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Launcher.Replicas;

/// <summary>Checks the node's calls about copies. It does no IO.</summary>
internal static class ReplicaCalls
{
    /// <summary>ext4 has no journal on less than 8 MiB.</summary>
    private const long MinBytes = 8L << 20;

    /// <summary>The largest file on ext4.</summary>
    private const long MaxBytes = (16L << 40) - (1 << 20);

    private const int MaxNodeBytes = 64;

    /// <exception cref="InstanceRefusedException">It is not valid.</exception>
    public static void DemandValid(ReplicaCall call)
    {
        VolumeStore.DemandNames(call.Owner, []);
        if (!Enum.IsDefined(call.Command) || !Enum.IsDefined(call.Task))
            throw new InstanceRefusedException(
                "The launcher does not know this call. Run 'systemctl restart fulcrum-launcher'."
            );
        var hasNames = call.Command switch
        {
            ReplicaCommand.Create => IsValid(call.Id) && IsValid(call.Peer) && call.Id.Node != call.Peer.Node,
            ReplicaCommand.ChangePeer => IsValid(call.Peer),
            _ => true,
        };
        if (!hasNames)
            throw new InstanceRefusedException("The call must name copies on two nodes.");
        if (call.Command is ReplicaCommand.Create or ReplicaCommand.Grow && call.SizeBytes is < MinBytes or > MaxBytes)
            throw new InstanceRefusedException("The size of a copy must be at least 8 MiB, and below 16 TiB.");
    }

    private static bool IsValid(ReplicaName? name) => name is { Node.Length: > 0 and <= MaxNodeBytes };
}
