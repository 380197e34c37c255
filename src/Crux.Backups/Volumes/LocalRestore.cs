using Crux.Backups.Rules;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Backups.Volumes;

/// <summary>Carries out one checked <see cref="RestoreOrder"/> on this node. The present data stays until the copy is complete and verified.</summary>
/// <param name="mounts">See <see cref="MountRules.DestinationsOf"/>.</param>
/// <param name="inspect">Says what this node has of the instance now.</param>
internal sealed class LocalRestore(
    RestoreOrder order,
    ConfinedShell volumes,
    Dictionary<string, string> mounts,
    Func<StorageUse, CancellationToken, Task<LocalVolumes>> inspect
)
{
    /// <exception cref="BackupException">The order does not allow to replace what the node has, or the node lacks a path.</exception>
    public async Task DemandAllowedAsync(CancellationToken cancellationToken)
    {
        var present = await InspectAsync(cancellationToken);
        present.FilledPaths.AddRange(
            await new MountRestorer(volumes, id: 0, mounts).ListFilledAsync(cancellationToken)
        );
        Demand(present);
    }

    public Task<JobNews> RunAsync(IncomingCopies copies, SnapshotRestorer restorer, CancellationToken cancellationToken)
    {
        var wanted = new VolumeChange
        {
            Owner = order.Owner,
            Names = { volumes.Volumes.Names },
            Mounts = { mounts },
            Bytes = restorer.Bytes,
        };
        return copies.UseAsync(wanted, UseAsync, cancellationToken);

        async Task<JobNews> UseAsync(VolumeChange copy)
        {
            var result = await restorer.FillAsync(volumes, copy, cancellationToken);
            await DemandAllowedAsync(cancellationToken);
            if (mounts.Count > 0)
                await ExchangeAsync(new(volumes, copy.Id, mounts), cancellationToken);
            else
                await volumes.ChangeAsync(
                    new(copy) { Kind = order.Overwrites ? VolumeChangeKind.Replace : VolumeChangeKind.Activate },
                    cancellationToken
                );

            if (mounts.ContainsValue(""))
                result.Warnings.Add(
                    $"A mount of {order.Owner} is also another instance's on {volumes.Machine}, so its files stay as they are."
                );
            return result;
        }
    }

    private async Task ExchangeAsync(MountRestorer restorer, CancellationToken cancellationToken)
    {
        await restorer.PrepareAsync(cancellationToken);
        // The mounts now hold the copy, so only the volumes can be looked at again.
        Demand(await InspectAsync(cancellationToken));
        // From here on it can't be undone, so it is not cancelled.
        await restorer.CommitAsync(CancellationToken.None);
        await restorer.FinishAsync(CancellationToken.None);
    }

    private Task<LocalVolumes> InspectAsync(CancellationToken cancellationToken) =>
        inspect(new(order.Owner, [.. mounts.Values.Where(path => path.Length > 0)]), cancellationToken);

    private void Demand(LocalVolumes present)
    {
        if (RestoreRules.FindRefusal(order, volumes.Machine, present, volumes.Volumes.Names) is { } refusal)
            throw new BackupException(refusal);
    }
}
