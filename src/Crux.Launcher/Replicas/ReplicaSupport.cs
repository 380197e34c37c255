using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>Finds out whether this machine can hold copies, and loads DRBD's module if only that is missing.</summary>
internal sealed class ReplicaSupport(Isolation isolation)
{
    public const string Install = $"Run '{ReplicaTools.Install}'.";

    /// <summary>The kernel gives its first network namespace this number since Linux 6.18.</summary>
    private const ulong FirstNetwork = 0xEFFF_FFF9;

    private static readonly string[] Programs =
    [
        "drbdadm",
        "drbdmeta",
        "drbdsetup",
        "losetup",
        "mkfs.ext4",
        "nft",
        "resize2fs",
        "rsync",
        "wg",
    ];

    private int _hasTriedToLoad;

    /// <summary>Why it can't; null if it can.</summary>
    public string? FindObstacle()
    {
        if (isolation is not { Users: true, Mounts: true })
            return "A second copy needs a launcher that runs as root.";
        if (Programs.FirstOrDefault(name => Spawner.FindTool(name) is null) is { } missing)
            return $"The program {missing} is missing. {Install}";
        if (!IsOnMachinesNetwork())
            return "DRBD works only on the machine's own network, and the launcher runs in another network namespace.";
        if (!File.Exists(DrbdStatus.File) && Interlocked.Exchange(ref _hasTriedToLoad, 1) == 0)
            TryLoad();
        if (!File.Exists(DrbdStatus.File))
            return "The kernel's module drbd is not loaded. Run 'modprobe drbd'.";
        return DrbdStatus.IsKnownVersion(File.ReadAllText(DrbdStatus.File))
            ? null
            : "The loaded module drbd is not version 8.4, which the distribution's kernel has.";
    }

    // Process 2 is the kernel's own, except in a container.
    private static bool IsOnMachinesNetwork()
    {
        try
        {
            var own = Libc.InodeOf("/proc/self/ns/net");
            return own == FirstNetwork || (ProcessStat.Of(2) is { Parent: 0 } && own == Libc.InodeOf("/proc/2/ns/net"));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void TryLoad()
    {
        try
        {
            DiskTool.Run("modprobe", "drbd");
        }
        catch (IOException)
        {
            // The caller says that it is not loaded.
        }
    }
}
