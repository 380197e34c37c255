namespace Crux.Linux;

/// <summary>Chooses and prepares the place for instances in cgroup v2.</summary>
/// <remarks>Except for the machine's root, a v2 cgroup holds either processes or children with limits, never both.</remarks>
internal static class UnifiedCgroups
{
    /// <summary>As <c>DelegateSubgroup</c> in deploy/subgroup.conf.</summary>
    private const string LauncherSubgroup = "launcher";

    /// <summary>Where the processes of a container's root go. Docker in Docker and systemd do the same.</summary>
    private const string Leaf = "init";

    /// <summary>A process may fork while it is moved. After so many rounds the limits stay off.</summary>
    private const int MaxMoveRounds = 20;

    /// <summary>The cgroup that the launcher may manage: its unit's if systemd has put it into a subgroup of that, otherwise the root.</summary>
    /// <remarks>Before version 254 systemd has no subgroups, and can't restart a service whose children have limits.</remarks>
    /// <param name="ownCgroups">The lines of <c>/proc/self/cgroup</c>.</param>
    public static string ChooseTop(string mountRoot, string mountPoint, string[] ownCgroups)
    {
        var own = ownCgroups.FirstOrDefault(line => line.StartsWith("0::/", StringComparison.Ordinal))?[3..];
        if (
            own is null
            || !own.EndsWith($".service/{LauncherSubgroup}", StringComparison.Ordinal)
            || own.Split('/').Contains("..")
        )
            return mountPoint;
        var unit = Path.GetRelativePath(mountRoot, Path.GetDirectoryName(own)!);
        return unit.StartsWith("..", StringComparison.Ordinal) ? mountPoint : Path.GetFullPath(unit, mountPoint);
    }

    /// <summary>Gives the children of a cgroup those of the controllers that it has. Returns the ones that they then have.</summary>
    public static string[] Enable(string directory, IEnumerable<string> controllers)
    {
        var control = Path.Combine(directory, "cgroup.subtree_control");
        var missing = Words(Path.Combine(directory, "cgroup.controllers"))
            .Intersect(controllers)
            .Except(Words(control))
            .ToList();
        // With processes in it, the kernel would refuse memory, accept cpu and pids, and make it threaded. No child could then take a process.
        if (missing.Count > 0 && TryEmpty(directory))
            Cgroup.TryWrite(control, string.Join(' ', missing.Select(name => $"+{name}")));
        return Words(control);
    }

    private static bool TryEmpty(string directory)
    {
        // Only the machine's root lacks this file.
        if (!File.Exists(Path.Combine(directory, "cgroup.type")))
            return true;
        for (var round = 0; round < MaxMoveRounds; round++)
        {
            var members = Words(Path.Combine(directory, "cgroup.procs"));
            if (members.Length == 0)
                return true;
            // A process of another pid namespace shows as 0, and can't be moved from here.
            if (members.Contains("0") || !TryCreate(Path.Combine(directory, Leaf)))
                return false;
            Array.ForEach(members, pid => Cgroup.TryWrite(Path.Combine(directory, Leaf, "cgroup.procs"), pid));
        }
        return false;
    }

    private static bool TryCreate(string directory)
    {
        try
        {
            return Directory.CreateDirectory(directory).Exists;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string[] Words(string path)
    {
        try
        {
            return File.ReadAllText(path).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
