using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Containers;

/// <summary>What one run of a container mounts. It is opened outside the instance's view, and mounted inside.</summary>
public sealed record RunSources(SafeFileHandle Image, HostMounts Host, ArchiveMounts Archives) : IDisposable
{
    public void Dispose()
    {
        Image.Dispose();
        Host.Dispose();
        Archives.Dispose();
    }
}
