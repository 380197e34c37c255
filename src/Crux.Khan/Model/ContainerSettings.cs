namespace Crux.Khan.Model;

/// <summary>What a block says that only a container can have. Zero, null and empty mean that it says nothing.</summary>
public sealed record ContainerSettings
{
    /// <summary>The settings of a block that says nothing.</summary>
    public static ContainerSettings Default { get; } = new();

    /// <summary>The first words of its lines, such as <c>tmpfs</c> or <c>check image</c>.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary><c>USER</c> or <c>USER:GROUP</c>, by name or by number.</summary>
    public string User { get; init; } = "";

    /// <summary>The working directory.</summary>
    public string Directory { get; init; } = "";

    /// <summary>File systems in memory.</summary>
    public IReadOnlyList<TmpfsLine> Tmpfs { get; init; } = [];

    /// <summary>The size of <c>/dev/shm</c>.</summary>
    public long SharedMemoryBytes { get; init; }

    /// <summary>Whether an init has pid 1.</summary>
    public bool? HasInit { get; init; }

    /// <summary>Whether system calls are filtered.</summary>
    public bool? HasSeccomp { get; init; }

    /// <summary>Whether the capabilities of the image's files take effect.</summary>
    public bool? HasFileCapabilities { get; init; }

    /// <summary>True for <c>check image</c>, and false for <c>check none</c>.</summary>
    public bool? HasImageCheck { get; init; }

    /// <summary>Takes the place of the times of the image's check.</summary>
    public CheckTiming CheckTiming { get; init; }

    /// <summary>Files and directories of the node, each with its path in the container.</summary>
    public IReadOnlyList<MountLine> Mounts { get; init; } = [];

    /// <summary>Devices of the node, or directories of them.</summary>
    public IReadOnlyList<(string Source, string Target)> Devices { get; init; } = [];

    /// <summary>The names of the volumes that start with what the image has at their place.</summary>
    public IReadOnlyList<string> FilledVolumes { get; init; } = [];

    /// <summary>Further capabilities, without the prefix <c>CAP_</c>.</summary>
    public IReadOnlyList<string> Capabilities { get; init; } = [];

    /// <summary>Those of <see cref="CapabilityNames.OfDocker"/> that it does not get.</summary>
    public IReadOnlyList<string> DroppedCapabilities { get; init; } = [];

    /// <summary>Whether the image's files can't be changed, and none can be added.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The names of its own volumes that it can only read.</summary>
    public IReadOnlyList<string> ReadOnlyVolumes { get; init; } = [];

    /// <summary>Read-only folders that hold only the block's files below them.</summary>
    public IReadOnlyList<string> FileFolders { get; init; } = [];

    /// <summary>False if its files are mounts, and not symbolic links.</summary>
    public bool? HasFileLinks { get; init; }

    /// <summary>Whether it gets Docker's defaults where Crux has others.</summary>
    public bool IsLikeDocker { get; init; }

    /// <summary>Further groups of its user, by name or by number.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>Variables of the image that it does not get.</summary>
    public IReadOnlyList<string> UnsetVariables { get; init; } = [];

    /// <summary>Kernel settings of its own namespaces.</summary>
    public IReadOnlyList<(string Name, string Value)> Sysctls { get; init; } = [];

    /// <summary>Whether its standard input stays open.</summary>
    public bool HasOpenInput { get; init; }

    /// <summary>Whether its standard streams are a terminal.</summary>
    public bool HasTerminal { get; init; }

    /// <summary>Whether it sees the processes of its node.</summary>
    public bool HasHostPid { get; init; }

    /// <summary>The node's files for its time zone, each with its path in the container.</summary>
    public IReadOnlyList<(string Source, string Target)> TimeZones { get; init; } = [];

    /// <summary>What it has besides the names of <see cref="NetworkSettings"/>.</summary>
    public NameSettings Names { get; init; } = new();
}
