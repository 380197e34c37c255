using Crux.Launcher.Addresses;
using Crux.Launcher.Containers;
using Crux.Launcher.Disks;
using Crux.Launcher.Networks;
using Crux.Launcher.Replicas;

namespace Crux.Launcher.Launching;

/// <summary>What all parts of one launcher share.</summary>
/// <param name="Folder">The real path of its state folder.</param>
/// <param name="NodeUser">The uid that runs <c>fulcrum</c>.</param>
/// <param name="Log">Takes one line for the launcher's own log.</param>
public sealed record LauncherSite(
    string Folder,
    uint NodeUser,
    Isolation Isolation,
    DotnetRuntime Runtime,
    ArtifactStore Artifacts,
    Action<string> Log
)
{
    public string Instances => InstancesIn(Folder);

    public ConsentFile Consent { get; init; } = new(null);

    public VolumeStore Volumes { get; } = new(VolumesIn(Folder));

    public ReplicaGate Replicas => LazyInitializer.EnsureInitialized(ref field, () => new(Volumes));

    internal MountLedger Mounts =>
        LazyInitializer.EnsureInitialized(ref field, () =>
            new(Path.Combine(Folder, "mounts1"), Consent, MountLedger.DefaultLimit)
        );

    public VolumePrograms VolumePrograms { get; } = new();

    public OutputBacklog Backlog { get; } = new(DiskRoom.Of);

    public Trash Trash { get; } = new(Path.Combine(Folder, "trash"));

    public PortPool Ports { get; } = PortPool.ForThisMachine(new PortLedger(Path.Combine(Folder, "ports1")));

    public NetworkTable Networks { get; } = new(Folder, Log);

    public SidecarTable Sidecars { get; } = new();

    public GatewayKeeper Gateways { get; } = new(Folder, NodeUser, Runtime, Log);

    public AddressKeeper Addresses { get; } = new(Log);

    /// <summary>Whether this machine allows private networks now.</summary>
    public bool HasPrivateNetworks => Isolation.Mounts && NetworkTable.IsPossible;

    public static string VolumesIn(string folder) => Path.Combine(folder, "volumes");

    public static string InstancesIn(string folder) => Path.Combine(folder, "instances");
}
