using Crux.Launcher.Launching;

namespace Crux.Launcher.Replicas;

/// <summary>What all copies of one launcher share.</summary>
/// <param name="Changed">Has the views brought up to date. It does not wait.</param>
internal sealed record ReplicaSite(
    LauncherSite Launcher,
    InstanceTable Instances,
    ReplicaLink Link,
    RetiredStore Retired,
    Action Changed
)
{
    public VolumeStore Volumes => Launcher.Volumes;

    public ReplicaGate Gate => Launcher.Replicas;
}
