using Crux.Pastiche.Tests;
using Crux.Picket.Hosting;

namespace Crux.Picket.Tests.Lab;

/// <summary>One node whose launcher's folder is a small disk.</summary>
internal sealed class SmallDiskLab(PicketLab lab, string size) : IAsyncDisposable
{
    public PicketLab Lab => lab;

    public SmallDisk Disk { get; } = new(lab.LauncherFolder, size);

    public static async Task<SmallDiskLab> StartAsync(string size = "8m") => new(await PicketLab.StartAsync(), size);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(lab.Flock.Nodes.Select(node => node.AbortAsync()));
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        Disk.Dispose();
        await lab.DisposeAsync();
    }
}
