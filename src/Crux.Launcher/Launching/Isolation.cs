using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The means of isolation that the launcher has on this machine.</summary>
/// <param name="Users">Whether each instance gets its own uid.</param>
/// <param name="Mounts">Whether each instance gets its own mount namespace.</param>
public sealed record Isolation(bool Users, bool Mounts, CgroupTree Cgroups)
{
    /// <summary>The gid that may open the node's socket. It is the first id of the reserved range; no instance has it as its uid.</summary>
    public uint Group => Users ? ReservedUsers.Range.First : 0;

    /// <summary>The mode of a directory that holds the folders of several instances. Without mount namespaces, instances must be able to pass through.</summary>
    public UnixFileMode ParentMode => Users && !Mounts ? Modes.Searchable : Modes.Private;

    public IEnumerable<string> Warnings
    {
        get
        {
            if (!Users)
            {
                yield return "Instances run as the same user as fulcrum, so they can read the node's key, use any service name and signal each other. "
                    + "To isolate them, run the launcher as root: 'systemctl enable --now fulcrum-launcher'.";
            }
            if (Users && !Mounts)
                yield return "The launcher may not create mount namespaces, so instances reach the node's socket only if all users may search the directories above it. Give it CAP_SYS_ADMIN, or run 'chmod o+x' on them.";
            if (!Cgroups.Limits)
                yield return "The cpu and memory limits of instances are not enforced, because the launcher can't create cgroups with these controllers. Check 'findmnt -t cgroup,cgroup2'.";
        }
    }

    /// <summary>Probes the machine. If it can switch users, it also drops this process's supplementary groups.</summary>
    public static unsafe Isolation Find()
    {
        var users = Libc.EffectiveUser() == 0 && ReservedUsers.Range.Count > 0 && Libc.SetGroups(0, null) == 0;
        return new(users, users && MountView.IsAvailable(), CgroupTree.Find());
    }
}
