namespace Crux.Contracts.Instances;

/// <summary>What a machine needs in order to keep a copy of a volume, besides the kernel's module.</summary>
public static class ReplicaTools
{
    public const string Install = "apt-get install drbd-utils e2fsprogs nftables rsync wireguard-tools";
}
