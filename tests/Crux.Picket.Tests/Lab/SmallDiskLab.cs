using Crux.Pastiche.Tests;

namespace Crux.Picket.Tests.Lab;

/// <summary>One node whose launcher's folder is a disk of 8 MiB.</summary>
internal sealed class SmallDiskLab(PicketLab lab) : IAsyncDisposable
{
    public PicketLab Lab => lab;

    public SmallDisk Disk { get; } = new(lab.LauncherFolder);

    public static async Task<SmallDiskLab> StartAsync() => new(await PicketLab.StartAsync());

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(lab.Flock.Nodes.Select(node => node.AbortAsync()));
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        Disk.Dispose();
        await lab.DisposeAsync();
    }
}
