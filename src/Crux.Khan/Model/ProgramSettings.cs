namespace Crux.Khan.Model;

/// <summary>What a statement's block says about the program. Zero, null and empty mean that it says nothing.</summary>
public sealed record ProgramSettings
{
    /// <summary>The default and the highest value of <see cref="MaxProcesses"/>.</summary>
    public const int MostProcesses = 8_192;

    /// <summary>An absolute path, or a path inside the published artifact.</summary>
    public string? Executable { get; init; }

    /// <summary>What an <c>entrypoint</c> line puts before <see cref="Arguments"/>, and before a one-off command. Null without such a line.</summary>
    public IReadOnlyList<TemplateText>? EntrypointArguments { get; init; }

    /// <summary>The program's arguments.</summary>
    public IReadOnlyList<TemplateText> Arguments { get; init; } = [];

    /// <summary>Named ports; the number 0 lets the node choose.</summary>
    public IReadOnlyList<(string Name, int Number)> Ports { get; init; } = [];

    /// <summary>Its network.</summary>
    public NetworkSettings Network { get; init; } = NetworkSettings.Default;

    /// <summary>What only a container can have.</summary>
    public ContainerSettings Container { get; init; } = ContainerSettings.Default;

    /// <summary>The resource limits of each of its processes.</summary>
    public IReadOnlyList<ProcessLimit> Ulimits { get; init; } = [];

    /// <summary>The health check.</summary>
    public HealthCheck? Check { get; init; }

    /// <summary>Environment variables.</summary>
    public IReadOnlyList<(string Name, TemplateText Value)> Environment { get; init; } = [];

    /// <summary>In thousandths of a core.</summary>
    public int CpuMillis { get; init; }

    /// <summary>The memory limit.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>What <c>reserve cpu</c> says; null without such a line.</summary>
    public int? ReservedCpuMillis { get; init; }

    /// <summary>What <c>reserve memory</c> says; null without such a line.</summary>
    public long? ReservedMemoryBytes { get; init; }

    /// <summary>What the planner books on a node for each instance. Quotas count the limit instead.</summary>
    public int BookedCpuMillis => ReservedCpuMillis ?? CpuMillis;

    /// <inheritdoc cref="BookedCpuMillis"/>
    public long BookedMemoryBytes => ReservedMemoryBytes ?? MemoryBytes;

    /// <summary>The disk space that the planner reserves. Nothing limits the program to it.</summary>
    public long DiskBytes { get; init; }

    /// <summary>When a process that exits is started again.</summary>
    public RestartRule Restart { get; init; }

    /// <summary>With <see cref="RestartRule.OnFailure"/>: how often a process that has never been up is started.</summary>
    public int StartAttempts { get; init; }

    /// <summary>Whether <see cref="StartAttempts"/> also limits a process that has been up.</summary>
    public bool CountsAllAttempts { get; init; }

    /// <summary>Whether its <c>restart</c> or <c>retry</c> line says <c>by default</c>. A change of such a line replaces no instance.</summary>
    public bool IsRestartDefault { get; init; }

    /// <summary>The limit on its processes and threads.</summary>
    public int MaxProcesses { get; init; }

    /// <summary>How long each node keeps its output.</summary>
    public TimeSpan KeepLogs { get; init; }

    /// <summary>How much of its compressed output each node keeps.</summary>
    public long LogBytes { get; init; }

    /// <summary>Whether its output is thrown away.</summary>
    public bool DiscardsOutput { get; init; }

    /// <summary>An instance that is unhealthy for this long is replaced.</summary>
    public TimeSpan RestartUnhealthyAfter { get; init; }

    /// <summary>The time from SIGTERM to SIGKILL.</summary>
    public TimeSpan StopWithin { get; init; }

    /// <summary>The signal that takes the place of SIGTERM.</summary>
    public int StopSignal { get; init; }

    /// <summary>How its count follows the load. It is no part of what an instance runs.</summary>
    public LoadRule Load { get; init; } = LoadRule.None;

    /// <summary>Whether two instances must never run at once.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>The service that approves this one's starts and stops.</summary>
    public string? Envoy { get; init; }

    /// <summary>The keys of the manifest that the envoy may set.</summary>
    public IReadOnlyList<string> EnvoyKeys { get; init; } = [];

    /// <summary>How a new version replaces the running one.</summary>
    public UpdatePolicy Update { get; init; } = new();

    /// <summary>A registry reference or a path; empty for the published image, and null without an <c>image</c> line.</summary>
    public string? Image { get; init; }

    /// <summary>Volumes, each with its path in the container if the line names one.</summary>
    public IReadOnlyList<(string Name, string Path)> Volumes { get; init; } = [];

    /// <summary>Those of <see cref="Volumes"/> that have two copies, each with its size.</summary>
    public IReadOnlyList<(string Name, long SizeBytes)> ReplicatedVolumes { get; init; } = [];

    /// <summary>The volumes of its list that it mounts. They bind all its instances to their node.</summary>
    public IReadOnlyList<VolumeMount> NamedVolumes { get; init; } = [];

    /// <summary>The mounts in which it may keep data that only its node has.</summary>
    public IEnumerable<MountLine> StorageMounts => Container.Mounts.Where(mount => mount.IsStorage);

    /// <summary>Whether it has a volume of its own or a writable mount, so that each instance stays with its data.</summary>
    public bool HasStorage =>
        Volumes.Count > 0
        || (Container.Mounts.Count > 0 && StorageMounts.Any())
        || (NamedVolumes.Count > 0 && NamedVolumes.Any(mount => mount.IsStorage));

    /// <summary>Whether the block says <c>stop-first</c>.</summary>
    public bool IsStopFirst { get; init; }

    /// <summary>Whether the block says <c>start-first</c>.</summary>
    public bool IsStartFirst { get; init; }

    /// <summary>How its volumes are backed up.</summary>
    public SnapshotSettings Snapshots { get; init; } = SnapshotSettings.Default;

    /// <summary>For a sidecar: its main service. It runs next to each instance of that, in the same network unless it has a private one.</summary>
    public string? Beside { get; init; }

    /// <summary>For a sidecar: the volumes of its main service that it sees.</summary>
    public IReadOnlyList<SharedVolume> SharedVolumes { get; init; } = [];

    /// <summary>Its own volumes, those of its main service, and those of its list.</summary>
    public IEnumerable<(string Name, string Path)> AllVolumes =>
        Volumes
            .Concat(SharedVolumes.Select(volume => (volume.Name, volume.Path)))
            .Concat(NamedVolumes.Select(volume => (volume.Name, volume.Path)));

    /// <summary>Files to render, each with the path of its template.</summary>
    public IReadOnlyList<FileLine> Files { get; init; } = [];

    /// <summary>The paths of those templates, each once.</summary>
    public IEnumerable<string> TemplateSources =>
        Files.Where(file => file.Text is null).Select(file => file.Source).Distinct();

    /// <summary>Folders to copy, each with its path beside the list.</summary>
    public IReadOnlyList<(string Path, string Source)> Folders { get; init; } = [];

    /// <summary>The sources of those folders whose content must stay out of the list.</summary>
    public IReadOnlyList<string> PrivateSources { get; init; } = [];

    /// <summary>The signal for a changed file; 0 for none, and null to replace the instance.</summary>
    public int? ChangeSignal { get; init; }

    /// <summary>The requests that the ingress sends to it.</summary>
    public IReadOnlyList<RouteLine> Routes { get; init; } = [];

    /// <summary>Those that keep clients out of the program. A port of the node would be a way around them.</summary>
    public IEnumerable<RouteLine> GuardedRoutes =>
        Routes.Where(route => route.Options is { HasGuards: true, Redirect: "" });

    /// <summary>Local ports that lead to other services.</summary>
    public IReadOnlyList<(string Service, NetAddress Address)> Uses { get; init; } = [];

    /// <summary>Whether it runs to completion, as <c>once</c> and <c>every</c> do.</summary>
    public bool IsJob { get; init; }

    /// <summary>How often a failed process of a job is started again.</summary>
    public int Retries { get; init; }

    /// <summary>Whether a <c>once</c> job that has succeeded runs again when its block or its version changes.</summary>
    public bool RerunsOnChange { get; init; }

    /// <summary>How long one run of a job may take.</summary>
    public TimeSpan RunLimit { get; init; }

    /// <summary>Those of an image's <c>VOLUME</c> paths for which the block has no line. What is written there ends with the instance.</summary>
    public IEnumerable<string> FindUncovered(IEnumerable<string> declared)
    {
        List<string> chosen =
        [
            .. AllVolumes.Select(volume => volume.Path).Where(path => path.Length > 0),
            .. Container.Mounts.Select(mount => mount.Target),
            .. Container.Tmpfs.Select(tmpfs => tmpfs.Path),
            .. Folders.Select(folder => folder.Path),
        ];
        return declared.Where(path =>
            !chosen.Exists(outer => $"{path}/".StartsWith($"{outer}/", StringComparison.Ordinal))
        );
    }

    /// <summary>Whether the program is installed on the machines, so that nothing needs to be published.</summary>
    public bool IsInstalled => Image is null && Executable is ['/', ..];

    /// <summary>The ports of the node whose numbers the statement fixes.</summary>
    public IEnumerable<int> FixedPorts
    {
        get
        {
            // A sidecar has no choice of nodes, and its statement does not say which network it is in.
            if (Beside is not null)
                return [];
            if (Network.IsPrivate)
                return Network.Ports.Select(port => port.Published ?? 0).Where(number => number > 0).Distinct();
            // The planner asks for each instance, and most have none, so that case allocates nothing.
            for (var place = 0; place < Ports.Count; place++)
            {
                if (Ports[place].Number > 0)
                    return Ports.Select(port => port.Number).Where(number => number > 0);
            }
            return [];
        }
    }
}
