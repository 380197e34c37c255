using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Services;

namespace Crux.Gateway;

/// <summary>The gateway's view of the node's instances. It comes from the launcher, so it is current also while the daemon is away.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class LauncherWatch(string folder)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100),
        PulsePeriod = TimeSpan.FromSeconds(1);

    private readonly Latest<Snapshot> _snapshot = new(new Snapshot());
    private volatile Dictionary<string, InstanceView> _byEntry = [];

    public string Folder => folder;

    /// <summary>Its revision is 0 until the launcher has answered.</summary>
    public Snapshot Current => _snapshot.Current;

    public IAsyncEnumerable<Snapshot> WatchAsync(CancellationToken cancellationToken) =>
        _snapshot.WatchAsync(cancellationToken);

    /// <summary>The instance whose running process has this id in the registry; null if there is none, or it is stopping.</summary>
    public InstanceView? FindRunning(string entry) => _byEntry.GetValueOrDefault(entry);

    /// <summary>Returns if the launcher's folder is removed.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (Directory.Exists(folder))
        {
            try
            {
                await using var call = await LauncherCall.OpenAsync(folder, new Request { Watch = true }, stopping);
                while ((await call.ReceiveAsync(stopping)).Snapshot is { } snapshot)
                {
                    _byEntry = snapshot
                        .Instances.Where(view => view.State is { Phase: InstancePhase.Starting, Pid: not 0 })
                        .DistinctBy(view => RegistryId.EntryOf(view.State))
                        .ToDictionary(view => RegistryId.EntryOf(view.State));
                    _snapshot.Publish(snapshot);
                }
            }
            catch (InstanceRefusedException)
            {
                // Its instances keep running, so the last snapshot holds.
            }
            await Task.Delay(RetryDelay, stopping);
        }
    }

    /// <summary>Shows the launcher that this process runs. It replaces a gateway that falls silent.</summary>
    public async Task PulseAsync(CancellationToken stopping)
    {
        for (; ; await Task.Delay(PulsePeriod, stopping))
        {
            try
            {
                await using var call = await LauncherCall.OpenAsync(folder, new Request { Pulse = true }, stopping);
                do await Task.Delay(PulsePeriod, stopping);
                while (await call.TrySendAsync(new Request { Pulse = true }, stopping));
            }
            catch (InstanceRefusedException)
            {
                // The next launcher begins to count anew.
            }
        }
    }

    /// <summary>Lets the launcher signal a stopping instance. If it is away, its next snapshot will ask again.</summary>
    public async Task ReportDrainedAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            await using var call = await LauncherCall.OpenAsync(
                folder,
                new Request { Drained = id },
                cancellationToken
            );
            await call.ReceiveAsync(cancellationToken);
        }
        catch (InstanceRefusedException)
        {
            // See above.
        }
    }
}
