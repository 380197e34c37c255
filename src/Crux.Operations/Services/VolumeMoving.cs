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
            Volume = VolumeNames.IdOf(move.Volume, volumes),
            To = move.To ?? "",
            Cancel = move.Cancels,
        };
        if (move.To is not null && (request.Cancel || request.To.Length == 0))
            throw new Failure(ExitCode.Usage, "--to needs a node's name, and does not go with --cancel.");
        var reply = await client.Calls.MoveVolumeAsync(request, client.Options(cancellationToken));
        var done = request.Cancel
            ? $"Undoing the move of {request.Volume}."
            : $"Moving {request.Volume}{(request.To.Length > 0 ? $" to {request.To}" : "")}. 'crux volume ls' shows how far it is.";
        // All services that mount a named volume go along.
        var list = volumes.FirstOrDefault(it => it.Id == request.Volume)?.List ?? "";
        var watched = new StateRequest
        {
            Service = list.Length > 0 ? "" : string.Join('.', request.Volume.Split('.')[..^2]),
            List = list,
            IncludeVolumes = true,
        };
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
