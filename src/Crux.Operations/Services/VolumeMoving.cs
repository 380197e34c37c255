using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Starts or undoes the move of a volume.</summary>
public static class VolumeMoving
{
    public static async Task<Outcome<ChangeResult>> MoveAsync(
        Session session,
        VolumeMoveRequest move,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);

        var volumes = await VolumeNames.ReadAsync(session, move.Volume, cancellationToken);
        var request = new MoveRequest
        {
            Volume = VolumeNames.IdOrFolderOf(move.Volume, volumes),
            To = move.To ?? "",
            Cancel = move.Cancels,
        };
        if (move.To is not null && (request.Cancel || request.To.Length == 0))
            throw new Failure(ExitCode.Usage, "--to needs a node's name, and does not go with --cancel.");
        var reply = await client.Calls.MoveVolumeAsync(request, client.Options(cancellationToken));
        var copies = volumes.FirstOrDefault(it => it.Id == request.Volume && it.Replicas is not null)?.Replicas.Copies;
        if (copies?.FirstOrDefault(it => !it.Primary) is { } secondary)
            return await Waiting.FinishAsync(
                client,
                reply,
                $"Switching {request.Volume} over to its copy on {secondary.Node}. Its services stop, and start there.",
                move.Wait,
                WatchOf(request.Volume, volumes),
                state => Switchovers.Judge(state, request.Volume, secondary.Node),
                cancellationToken
            );
        var done = request.Cancel
            ? $"Undoing the move of {request.Volume}."
            : $"Moving {request.Volume}{(request.To.Length > 0 ? $" to {request.To}" : "")}. 'crux volume ls' shows how far it is.";
        var watched = WatchOf(request.Volume, volumes);
        if (!request.Cancel)
            await DemandBegunAsync(client, reply, request.Volume, cancellationToken);
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            move.Wait,
            watched,
            state => VolumeMoves.Judge(state, request.Volume, request.Cancel),
            cancellationToken
        );
    }

    /// <summary>The part of proctor's state that tells of a volume and of all services that go along with it.</summary>
    internal static StateRequest WatchOf(string id, IEnumerable<VolumeState> volumes)
    {
        var list = volumes.FirstOrDefault(it => it.Id == id)?.List ?? "";
        return new()
        {
            Service = list.Length > 0 ? "" : string.Join('.', id.Split('.')[..^2]),
            List = list,
            IncludeVolumes = true,
        };
    }

    // Proctor checks the node, so a mistake shows a moment after the request is stored.
    private static async Task DemandBegunAsync(
        PlacementClient client,
        IntentReply reply,
        string id,
        CancellationToken cancellationToken
    )
    {
        const int MaxLooks = 60;
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        for (var look = 0; look < MaxLooks; look++, await Task.Delay(LookPace.Shortest / 3, cancellationToken))
        {
            var state = await Waiting.LookAsync(client, request, cancellationToken);
            if ((state.Unavailable + state.Holding + state.StoreProblem).Length > 0)
                return;
            if (state.Revision < reply.Revision || VolumeMoves.Find(state, id) is not { } move)
                continue;
            if (move.Record is { Problem.Length: > 0, Volumes.Count: 0 })
                throw new Failure(ExitCode.Refused, $"{id} stays on {move.Record.From}. {move.Record.Problem}");
            if (move.Record.Volumes.Count > 0 || move.WaitsFor.Length > 0)
                return;
        }
    }
}
