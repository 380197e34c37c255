using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Operations.Services;

/// <summary>Lists and deletes the volumes of instances.</summary>
public static class InstanceVolumes
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100),
        ReportLimit = TimeSpan.FromSeconds(30);

    public static async Task<Outcome<List<VolumeState>>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var state = await ReadAsync(new(session), cancellationToken);
        return state.Volumes.OrderBy(volume => volume.Id, NaturalOrder.Instance).ToList();
    }

    public static async Task<Outcome<VolumeState>> RemoveAsync(
        Session session,
        VolumeRemoval removal,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var volumes = (await ReadAsync(client, cancellationToken)).Volumes;
        var id = VolumeNames.IdOf(removal.Id, volumes);
        var volume = (removal with { Id = id }).Choose(volumes);
        if (MayHaveFiles(volume))
            await SignedCall.RunAsync(
                client,
                session.KeyPath,
                new NodeCommand { NodeId = volume.NodeId, RemoveVolume = client.Node.Qualify(id) },
                Stream.Null,
                _ => { },
                cancellationToken
            );
        // Proctor would bind it again for as long as the node's last report has it.
        await UntilAsync(
            state => !state.Volumes.Any(it => (it.Id, it.NodeId) == (id, volume.NodeId) && it.Path.Length > 0),
            $"{volume.Node} still reports {id}. See 'crux volume ls', and repeat the command."
        );
        if (volume.State != VolumeStates.Orphaned)
        {
            var released = await client.Calls.ReleaseVolumeAsync(
                new NameRequest { Name = id },
                client.Options(cancellationToken)
            );
            // 'crux volume ls' asks proctor, which learns of the write a moment later.
            await UntilAsync(
                state => state.Revision >= released.Revision,
                $"{id} is released, but the scheduler has not seen that yet. See 'crux volume ls'."
            );
        }
        return volume;

        async Task UntilAsync(Func<PlacementState, bool> holds, string otherwise)
        {
            for (
                var watch = Stopwatch.StartNew();
                !holds(await ReadAsync(client, cancellationToken));
                await Task.Delay(LookPeriod, cancellationToken)
            )
            {
                if (watch.Elapsed > ReportLimit)
                    throw new Failure(ExitCode.Timeout, otherwise);
            }
        }
    }

    // A node reports a restored volume a moment after it has the files. The id of a mount is none of a volume.
    private static bool MayHaveFiles(VolumeState volume) =>
        volume.Path.Length > 0
        || (volume.State is VolumeStates.Pending or VolumeStates.Missing && VolumeId.TryParse(volume.Id, out _));

    private static async Task<PlacementState> ReadAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        var state = await client.GetStateAsync(request, cancellationToken);
        return state.Unavailable.Length > 0 ? throw new Failure(ExitCode.Refused, state.Unavailable) : state;
    }
}
