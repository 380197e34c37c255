using System.Globalization;
using System.Text;
using Crux.Launcher.Protocol;
using Crux.Plumbing;

namespace Crux.Launcher.Replicas;

/// <summary>Gives DRBD 8.4 its commands for one copy. Each throws an <see cref="IOException"/> if DRBD refuses.</summary>
internal sealed class DrbdDevice(ReplicaPaths paths, int minor)
{
    /// <summary>Far above the minors that people and other programs choose.</summary>
    public const int FirstMinor = 28_800;

    /// <summary>drbdadm keeps a link to each resource's configuration here. It follows that when the kernel calls it.</summary>
    private const string Registry = "/var/run/drbd";

    private const int SectorBytes = 512;

    public string Path => $"/dev/drbd{minor}";

    public long SizeBytes =>
        long.Parse(File.ReadAllText($"/sys/block/drbd{minor}/size"), CultureInfo.InvariantCulture) * SectorBytes;

    private string Volume => $"{paths.Resource}/0";

    private string[] Links =>
        [$"{Registry}/drbd-resource-{paths.Resource}.conf", $"{Registry}/drbd-minor-{minor}.conf"];

    /// <summary>Empty while the module is not loaded.</summary>
    public static Dictionary<int, DrbdStatus> ReadAll() =>
        File.Exists(DrbdStatus.File) ? DrbdStatus.Parse(File.ReadAllText(DrbdStatus.File)) : [];

    public void Configure(StoredReplica copy)
    {
        DurableFile.Replace(paths.Handler, Encoding.UTF8.GetBytes(DrbdConfig.FenceHandler(paths, minor)));
        DurableFile.Replace(paths.Config, Encoding.UTF8.GetBytes(DrbdConfig.Resource(paths, copy, minor)));
        Directory.CreateDirectory(Registry);
        foreach (var link in Links.Where(link => new FileInfo(link).LinkTarget != paths.Config))
        {
            File.Delete(link);
            File.CreateSymbolicLink(link, paths.Config);
        }
    }

    /// <summary>It fails if another resource has the minor.</summary>
    public void Create()
    {
        Run("new-resource", paths.Resource);
        Run("new-minor", Volume);
    }

    public void Attach() => Run("attach", Volume);

    public void Connect(bool discards) =>
        Run(["connect", .. discards ? ["--discard-my-data"] : Array.Empty<string>(), paths.Resource]);

    public void Disconnect() => Run("disconnect", paths.Resource);

    public void SkipFirstResync() => Run("new-current-uuid", "--clear-bitmap", Volume);

    public void Promote(bool isForced) =>
        Run(["primary", .. isForced ? ["--force"] : Array.Empty<string>(), paths.Resource]);

    public void Demote() => Run("secondary", paths.Resource);

    public void Thaw() => Run("resume-io", Volume);

    /// <summary>Takes the size of the smaller copy. The new part is zeros on both, so it needs no resync.</summary>
    public void Resize() => DiskTool.Run("drbdsetup", "resize", $"{minor}", "--assume-clean");

    /// <summary>Demotes, disconnects, detaches and deletes the device.</summary>
    public void Remove()
    {
        DiskTool.Run("drbdsetup", "down", paths.Resource);
        foreach (var link in Links.Where(link => new FileInfo(link).LinkTarget == paths.Config))
            File.Delete(link);
    }

    private void Run(params string[] words) => DiskTool.Run("drbdadm", ["--config-file", paths.Config, .. words]);
}
