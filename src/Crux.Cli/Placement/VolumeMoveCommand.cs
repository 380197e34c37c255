using System.CommandLine;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux volume move</c>.</summary>
internal static class VolumeMoveCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var id = UnsetVariable.Refuse(
            new Argument<string>("VOLUME") { Description = "As 'crux volume ls' shows it: db1.0.data" }
        );
        var to = new Option<string?>("--to")
        {
            Description = "The new node. Default: the one that the planner chooses",
            HelpName = "NODE",
        };
        var cancel = new Option<bool>("--cancel") { Description = "Undo its move, unless the new node has taken over" };
        var waiting = new Waiting("its instance serves on the new node", mayForce: true);
        var command = new TaughtCommand("move", "Moves an instance with all its volumes to another node.")
        {
            Arguments = { id },
            Options = { to, cancel },
            Examples =
            [
                ("crux volume move db1.0.data --to n3 --wait", "it stops only for the last changes"),
                ("crux volume move db1.0.data --cancel", "it stays where it was"),
            ],
        };
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var parsed = client.Run.Parsed;
                var request = new MoveRequest
                {
                    Volume = parsed.GetValue(id)!,
                    To = parsed.GetValue(to) ?? "",
                    Cancel = parsed.GetValue(cancel),
                };
                if (parsed.GetValue(to) is not null && (request.Cancel || request.To.Length == 0))
                    throw new Failure(ExitCode.Usage, "--to needs a node's name, and does not go with --cancel.");
                var reply = await client.Calls.MoveVolumeAsync(request, client.Options(stop));
                var done = request.Cancel
                    ? $"Undoing the move of {request.Volume}."
                    : $"Moving {request.Volume}{(request.To.Length > 0 ? $" to {request.To}" : "")}. 'crux volume ls' shows how far it is.";
                var watched = new StateRequest
                {
                    Service = string.Join('.', request.Volume.Split('.')[..^2]),
                    IncludeVolumes = true,
                };
                if (!request.Cancel)
                    await DemandBegunAsync(client, reply, request.Volume, stop);
                return await waiting.FinishAsync(
                    client,
                    reply,
                    done,
                    waiting.IsAsked(client.Run),
                    watched,
                    state => VolumeMoves.Judge(state, request.Volume, request.Cancel),
                    stop
                );
            }));
        return command;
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
