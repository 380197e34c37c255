using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Maps what a block says about its container, and its <c>ulimit</c> lines.</summary>
internal static class ContainerMapper
{
    /// <summary>What the node must offer for the settings that <see cref="AddTo"/> has added.</summary>
    public static IEnumerable<NodeSet> NeedsOf(InstanceSpec spec) =>
        NodeNeeds
            .Of(spec)
            .Select(need => new NodeSet.Union([.. need.Attributes.Select(key => new NodeSet.Label(key))])
            {
                Text = need.Text,
            });

    /// <summary>Sets nothing for a list that release 0.2.0 could read, so that its digest stays the same.</summary>
    public static void AddTo(InstanceSpec spec, ProgramSettings program)
    {
        spec.Ulimits.AddRange(
            program
                .Ulimits.OrderBy(limit => limit.Resource, StringComparer.Ordinal)
                .Select(limit => new UlimitSpec
                {
                    Resource = limit.Resource,
                    Soft = limit.Soft,
                    Hard = limit.Hard,
                })
        );
        if (spec.Image && Map(program) is var container && container.CalculateSize() > 0)
            spec.Container = container;
    }

    public static OwnerSpec? ToSpec(FileOwner? owner) =>
        owner is { } it ? new() { User = (uint)it.User, Group = (uint)it.Group } : null;

    private static ContainerSpec Map(ProgramSettings program)
    {
        var settings = program.Container;
        // No released list has either, so these get the safer defaults.
        var isPrivate = program.Network.IsPrivate || program.Beside is not null;
        return new()
        {
            User = settings.User,
            Directory = settings.Directory,
            Tmpfs = { settings.Tmpfs.Select(ToSpec) },
            SharedMemoryBytes = settings.SharedMemoryBytes,
            Init = settings.HasInit ?? (isPrivate && !settings.HasHostPid),
            Seccomp = settings.HasSeccomp ?? isPrivate,
            ImageCheck = settings.HasImageCheck switch
            {
                true => ImageCheckUse.Required,
                // An image's check is meant for its server, not for a job or a sidecar that borrows the image.
                null when program is { Network.IsPrivate: true, Check: null, IsJob: false } => ImageCheckUse.IfAny,
                _ => ImageCheckUse.Never,
            },
            CheckPeriodMs = (int)settings.CheckTiming.Period.TotalMilliseconds,
            CheckTimeoutMs = (int)settings.CheckTiming.Timeout.TotalMilliseconds,
            CheckFailures = settings.CheckTiming.Failures,
            CheckStartPeriodMs = (int)settings.CheckTiming.StartPeriod.TotalMilliseconds,
            Mounts =
            {
                settings.Mounts.Select(it => new MountSpec
                {
                    Source = it.Source,
                    Target = it.Target,
                    ReadOnly = it.IsReadOnly,
                }),
            },
            Devices = { settings.Devices.Select(it => new MountSpec { Source = it.Source, Target = it.Target }) },
            FilledVolumes = { settings.FilledVolumes },
            Capabilities = { settings.Capabilities.Order(StringComparer.Ordinal) },
            NoFileCapabilities = settings.HasFileCapabilities is false,
            ReadOnly = settings.IsReadOnly,
            DroppedCapabilities = { settings.DroppedCapabilities },
            FileFolders = { settings.FileFolders },
            NoFileLinks = settings.HasFileLinks is false,
            LikeDocker = settings.IsLikeDocker,
            Groups = { settings.Groups },
            UnsetVariables = { settings.UnsetVariables },
            Sysctls = { settings.Sysctls.Select(it => new SysctlSpec { Name = it.Name, Value = it.Value }) },
            OpenInput = settings.HasOpenInput,
            Terminal = settings.HasTerminal,
            HostPid = settings.HasHostPid,
            TimeZones = { settings.TimeZones.Select(it => new MountSpec { Source = it.Source, Target = it.Target }) },
            NameServers = { settings.Names.Servers },
            SearchDomains = { settings.Names.SearchDomains },
            ResolverOptions = { settings.Names.Options },
            DomainName = settings.Names.Domain,
            NodeNames = { settings.Names.OfNode },
        };
    }

    private static TmpfsSpec ToSpec(TmpfsLine line)
    {
        var spec = new TmpfsSpec
        {
            Path = line.Path,
            SizeBytes = line.SizeBytes,
            Owner = ToSpec(line.Owner),
            NoExec = line.IsNoExec,
            ReadOnly = line.IsReadOnly,
        };
        if (line.Mode is { } mode)
            spec.Mode = (uint)mode;
        return spec;
    }
}
