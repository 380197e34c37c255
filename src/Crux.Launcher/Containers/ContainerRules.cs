using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Validates a spec's container settings and limits. It does no IO.</summary>
internal static class ContainerRules
{
    private const int MaxOfAKind = 32;

    /// <summary>What is wrong with them; null if nothing is.</summary>
    public static string? FindProblem(InstanceSpec spec)
    {
        var isEachOnce = spec.Ulimits.DistinctBy(limit => limit.Resource).Count() == spec.Ulimits.Count;
        if (!isEachOnce || spec.Ulimits.Any(limit => !ProcessLimits.IsKnown(limit.Resource) || limit.Soft > limit.Hard))
            return "Each 'ulimit' needs a known resource of its own, and a soft limit that is not above the hard one.";
        // The launcher adds these numbers to the container's first uid, so a larger one would be somebody else's.
        var owners = spec
            .Files.Select(file => file.Owner)
            .Concat(spec.Container?.Tmpfs.Select(it => it.Owner) ?? [])
            .OfType<OwnerSpec>();
        if (owners.Any(owner => !spec.Image || Math.Max(owner.User, owner.Group) >= UserBlocks.Size))
            return $"Only a container can have an 'owner', and its numbers must be below {UserBlocks.Size}.";
        if (spec.Container is not { } container)
            return null;
        if (!spec.Image)
            return "Only a container can have settings such as 'user', 'tmpfs' and 'mount'.";
        int[] counts =
        [
            container.Tmpfs.Count,
            container.Mounts.Count,
            container.Devices.Count,
            container.Capabilities.Count,
            container.FileFolders.Count,
            container.Groups.Count,
            container.Sysctls.Count,
            container.NodeNames.Count,
        ];
        if (counts.Max() > MaxOfAKind)
            return $"A container may have {MaxOfAKind} each of 'tmpfs', 'mount', 'device', 'capability', 'folder', 'group', 'sysctl' and 'host-gateway'.";
        if (
            container.SharedMemoryBytes < 0
            || container.CheckPeriodMs < 0
            || container.Tmpfs.Any(it => it.SizeBytes < 0)
        )
            return "A container's sizes and times can't be negative.";
        if (container.User.Any(char.IsControl) || !container.Capabilities.All(ConsentRules.IsCapability))
            return "The container's user or one of its capabilities is not valid.";
        if (FindSharingProblem(spec) is { } problem)
            return problem;
        var shared = container.Mounts.Concat(container.Devices).ToList();
        string[] directory = container.Directory is "" or "/" ? [] : [container.Directory];
        string[] paths =
        [
            .. directory,
            .. container.FileFolders,
            .. container.Tmpfs.Select(it => it.Path),
            .. shared.Concat(container.TimeZones).Select(it => it.Target),
            .. container.Devices.Select(it => it.Source),
        ];
        // A quote would make one grant read as another.
        return
            paths.All(ConsentRules.IsPlainPath)
            && container.Mounts.All(ConsentRules.IsMountable)
            && !shared.Exists(it => it.Source.Contains('"'))
            ? null
            : "The paths of 'workdir', 'folder', 'tmpfs', 'mount' and 'device' must be absolute, and none may contain '..'.";
    }

    // The launcher takes no node's word for what keeps a container from the machine.
    private static string? FindSharingProblem(InstanceSpec spec)
    {
        var container = spec.Container;
        var hasOwnNetwork = spec.PrivateNetwork && !SidecarRules.SharesNetwork(spec);
        var areOwn = container.Sysctls.All(it =>
            SysctlRules.IsOwn(it.Name)
            && SysctlRules.IsValue(it.Value)
            && (hasOwnNetwork || !SysctlRules.IsOfNetwork(it.Name))
        );
        if (!areOwn || container.Sysctls.DistinctBy(it => it.Name).Count() != container.Sysctls.Count)
            return "Each 'sysctl' needs a setting of the container's own namespaces, and may name it only once.";
        if (!container.TimeZones.All(it => ConsentRules.IsTimeZone(it.Source)))
            return "A 'timezone' is /etc/localtime or /etc/timezone.";
        if (container is { HostPid: true, Init: true })
            return "A container with 'pid host' can't have an init.";
        string[] words =
        [
            .. container.NameServers,
            .. container.SearchDomains,
            .. container.ResolverOptions,
            .. container.NodeNames,
            container.DomainName,
        ];
        return words.Any(word => word.Any(c => c <= ' ')) ? "A host name or a 'dns' setting is not valid." : null;
    }
}
