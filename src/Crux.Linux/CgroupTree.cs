namespace Crux.Linux;

/// <summary>The places where this process may create cgroups: one directory with cgroup v2, one for each controller with v1.</summary>
public sealed class CgroupTree(IReadOnlyList<string> parents, bool limits, string? shared = null)
{
    private static readonly string[] Controllers = ["memory", "cpu", "pids"];

    /// <summary>Whether cgroups can be created at all.</summary>
    public bool IsUsable => parents.Count > 0;

    /// <summary>Whether the cpu and memory controllers are available.</summary>
    public bool Limits => limits;

    public static CgroupTree Find()
    {
        var mounts = File.ReadAllLines("/proc/self/mountinfo");
        var own = File.Exists("/proc/self/cgroup") ? File.ReadAllLines("/proc/self/cgroup") : [];
        var legacy = Controllers
            .Select(controller => LegacyDirectory(controller, mounts, own))
            .Select(path => path is not null && IsWritable(path) ? path : null)
            .ToList();
        if (legacy.Any(path => path is not null))
            return new([.. legacy.OfType<string>().Distinct()], legacy[0] is not null && legacy[1] is not null);
        var tops = MountEntry
            .Parse(mounts)
            .Where(mount => mount.Type == "cgroup2")
            .Select(mount => UnifiedCgroups.ChooseTop(mount.Root, mount.Point, own));
        if (tops.FirstOrDefault(IsWritable) is not { } top)
            return new([], limits: false);
        var (enabled, parent) = (UnifiedCgroups.Enable(top, Controllers), Path.Combine(top, "crux"));
        return new([parent], enabled.Contains("memory") && enabled.Contains("cpu"), parent);
    }

    /// <summary>This process's directory in the v1 hierarchy of <paramref name="controller"/>; null if there is none.</summary>
    internal static string? LegacyDirectory(string controller, string[] mountInfo, string[] ownCgroups)
    {
        var own = ownCgroups
            .Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields.Length == 3 && fields[1].Split(',').Contains(controller))
            ?[2];
        var mount = MountEntry
            .Parse(mountInfo)
            .LastOrDefault(mount => mount.Type == "cgroup" && mount.Options.Split(',').Contains(controller));
        if (own is null || mount is null)
            return null;
        var relative = Path.GetRelativePath(mount.Root, own);
        return relative.StartsWith("..", StringComparison.Ordinal) ? null : Path.GetFullPath(relative, mount.Point);
    }

    /// <summary>The cgroup for <paramref name="user"/>. It is not created yet.</summary>
    public Cgroup For(uint user) => new([.. parents.Select(parent => Path.Combine(parent, $"crux-{user}"))]);

    /// <summary>Creates the common parent of cgroup v2, which another launcher may have removed.</summary>
    public void Prepare()
    {
        if (shared is null)
            return;
        UnifiedCgroups.Enable(Path.GetDirectoryName(shared)!, Controllers);
        UnifiedCgroups.Enable(Directory.CreateDirectory(shared).FullName, Controllers);
    }

    private static bool IsWritable(string directory)
    {
        try
        {
            Libc.Open(Path.Combine(directory, "cgroup.procs"), Libc.WriteOnly).Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
