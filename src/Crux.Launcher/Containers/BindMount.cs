namespace Crux.Launcher.Containers;

/// <summary>A path in the launcher's view that the runtime mounts in the container.</summary>
public sealed record BindMount(string Source, string Target, bool IsWritable, bool HasDevices = false);
