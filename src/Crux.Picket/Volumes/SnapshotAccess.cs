using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Picket.Hosting;

namespace Crux.Picket.Volumes;

/// <summary>What snapshots and restores need of the launcher beyond <see cref="VolumeAccess"/>.</summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one api and index.</remarks>
public sealed class SnapshotAccess(PicketSystem picket)
{
    /// <summary>Incoming copies with this id or a higher one belong to restores and snapshots. Proctor does not hear of them.</summary>
    public const ulong FirstRestoreId = 1UL << 63;

    /// <summary>Why its launcher would ignore <see cref="VolumeRun.Mounts"/>; null if it would not.</summary>
    public string? MountRefusal => LauncherVersion.FindRefusal(picket.Last, ProtocolVersion.Current);

    public IEnumerable<IncomingCopy> Restores => picket.Last.Incoming.Where(copy => copy.Id >= FirstRestoreId);

    /// <summary>Of the disk that holds the volumes and the incoming copies; all 0 if it is unknown.</summary>
    public DiskRoom Room => DiskRoom.Of(LauncherSite.VolumesIn(picket.Link.Folder));

    /// <summary>The services that have an instance with any of it.</summary>
    public IEnumerable<string> UsersOf(StorageUse storage) =>
        picket
            .Last.Instances.Where(view => view.State.Phase != InstancePhase.Stopped && storage.IsUsedBy(view.Spec))
            .Select(view => InstanceName.Parse(view.Spec.Instance).Api)
            .Distinct();

    /// <summary>The id of an instance of a service that has a folder's volumes; null if no such process runs.</summary>
    public string? FindRunning(string service, string owner) =>
        picket
            .Last.Instances.Where(view => view.State.Pid != 0 && InstanceName.Parse(view.Spec.Instance).Api == service)
            .FirstOrDefault(view => view.Spec.SlotName == owner || view.Spec.VolumeOwners.Contains(owner))
            ?.Spec.Id;

    /// <summary>Does some work while no instance runs that can write there.</summary>
    /// <exception cref="InstanceRefusedException">One may have run meanwhile, so the result is of no use.</exception>
    public async Task<T> WhileFrozenAsync<T>(
        StorageUse storage,
        TimeSpan limit,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        picket.Link.Demand();
        picket.Link.Frozen.Add(storage);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task? working = null;
        try
        {
            var request = new Request
            {
                Freeze = new()
                {
                    Owner = storage.Owner,
                    Paths = { storage.Paths },
                    LimitMs = (long)limit.TotalMilliseconds,
                },
            };
            await using var call = await picket.Link.OpenAsync(request, cancellationToken);
            await call.ReceiveAsync(cancellationToken);
            var thawed = call.ReceiveAsync(end.Token);
            var result = work(end.Token);
            working = result;
            await await Task.WhenAny(result, thawed);
            await call.TrySendAsync(new Request { Proceed = true }, cancellationToken);
            await thawed;
            return await result;
        }
        finally
        {
            picket.Link.Frozen.Remove(storage);
            await end.CancelAsync();
            await (working ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
