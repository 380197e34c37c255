using System.CommandLine;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary>The changes of intent that need no signature: <c>delete</c>, <c>restart</c>, <c>rebalance</c>, <c>node drain</c> and <c>node undrain</c>.</summary>
internal static class ChangeCommands
{
    public static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var waiting = new Waiting("its processes have exited");
        var command = new TaughtCommand(
            "delete",
            "Deletes a list, and stops what it ran.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux lists"
        )
        {
            Examples = [("crux delete shop --wait", "what was published stays")],
        };
        var project = new Compose.ProjectOptions(command, "LIST", "A name from 'crux lists', or a Compose file");
        command.Add(options.AllowStop);
        command.Add(ListConditions.Revision);
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var name = project.NamesProject(client.Run, mustExist: true)
                    ? Compose.ProjectList.NameOf(client.Run, project.Read(client.Run))
                    : await ListsCommand.NameOfAsync(client, project.PathIn(client.Run), stop);
                var request = new NameRequest { Name = name, AllowStop = client.Run.AllowsStop };
                if (await ListConditions.DemandAsync(client, name, body: null, stop) is { } revision)
                    request.IfRevision = revision;
                var reply = await client.Calls.DeleteAsync(request, client.Options(stop));
                var watched = new StateRequest { List = name, IncludeAbsent = true };
                return await waiting.FinishAsync(
                    client,
                    reply,
                    $"Deleted the list '{name}'.",
                    waiting.IsAsked(client.Run),
                    watched,
                    WaitVerdict.OfDeletion,
                    stop
                );
            }));
        return command;
    }

    public static Command CreateRestart(Terminal terminal, GlobalOptions options)
    {
        var service = ServiceArgument();
        var waiting = new Waiting("all its instances are replaced", mayForce: true);
        var command = new TaughtCommand(
            "restart",
            "Replaces a service's instances, a quarter at a time.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux ps"
        )
        {
            Arguments = { service },
            Examples = [("crux restart web1 --wait", "each new one serves before an old one stops")],
        };
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var name = client.Run.Parsed.GetValue(service)!;
                var reply = await client.Calls.RestartAsync(new NameRequest { Name = name }, client.Options(stop));
                return await waiting.FinishAsync(
                    client,
                    reply,
                    $"Restarting {name}.",
                    waiting.IsAsked(client.Run),
                    new StateRequest { Service = name },
                    state => WaitVerdict.OfServices(state, 1),
                    stop
                );
            }));
        return command;
    }

    public static Command CreateRebalance(Terminal terminal, GlobalOptions options)
    {
        var waiting = new Waiting("no instance is left to move", mayForce: true);
        var command = new TaughtCommand(
            "rebalance",
            "Moves instances to better nodes, a few at a time.",
            checkWith: "crux ps"
        )
        {
            Examples = [("crux rebalance --wait", "after adding or undraining nodes")],
        };
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var reply = await client.Calls.RebalanceAsync(new RebalanceRequest(), client.Options(stop));
                var moved = new HashSet<string>();
                return await waiting.FinishAsync(
                    client,
                    reply,
                    "Rebalancing.",
                    waiting.IsAsked(client.Run),
                    new StateRequest(),
                    state =>
                    {
                        var leaving = state
                            .Instances.Where(instance => instance.Outdated)
                            .Select(instance => instance.Status.Id)
                            .ToList();
                        moved.UnionWith(leaving);
                        return new WaitVerdict(
                            !state.Rebalancing && leaving.Count == 0,
                            $"{PlacementText.Count(moved.Count - leaving.Count, "instance")} seen to move, {leaving.Count} moving"
                        );
                    },
                    stop
                );
            }));
        return command;
    }

    public static Command CreateDrain(Terminal terminal, GlobalOptions options)
    {
        var node = NodeArgument();
        var waiting = new Waiting("every process of the lists on it has exited", mayForce: true);
        var moves = new Option<bool>("--move-volumes")
        {
            Description = "Also move its volumes, one instance of a service at a time",
        };
        var command = new TaughtCommand(
            "drain",
            "Moves a node's instances elsewhere, and places no new ones on it.",
            checkWith: "crux ps"
        )
        {
            Arguments = { node },
            Options = { moves },
            Examples =
            [
                ("crux node drain n2 --wait", "before maintenance"),
                ("crux node drain n2 --move-volumes --wait", "before it is retired"),
            ],
        };
        waiting.AddTo(command);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var name = client.Run.Parsed.GetValue(node)!;
                var id = (await NodeNames.FindLiveAsync(client.Node, [name], stop))[0];
                var request = new DrainRequest { NodeId = ByteString.CopyFrom(id.ToArray()), NodeName = name };
                var withVolumes = client.Run.Parsed.GetValue(moves);
                var reply = await (
                    withVolumes
                        ? client.Calls.DrainWithVolumesAsync(request, client.Options(stop))
                        : client.Calls.DrainAsync(request, client.Options(stop))
                );
                var seen = new HashSet<string>();
                return await waiting.FinishAsync(
                    client,
                    reply,
                    $"{name} is draining, until 'crux node undrain {name}'.",
                    waiting.IsAsked(client.Run),
                    new StateRequest { Node = id.ToString(), IncludeVolumes = withVolumes },
                    state => withVolumes ? VolumeMoves.JudgeDrain(state, id, seen) : WaitVerdict.OfDrain(state, id),
                    stop
                );
            }));
        return command;
    }

    public static Command CreateUndrain(Terminal terminal, GlobalOptions options)
    {
        var node = NodeArgument();
        var command = new TaughtCommand("undrain", "Lets a drained node take instances again.", checkWith: "crux ps")
        {
            Arguments = { node },
            Examples = [("crux node undrain n2", "then 'crux rebalance' moves work back")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, name) = (client.Run, client.Run.Parsed.GetValue(node)!);
                // A drained node is often switched off, and then only its drain knows its name.
                var drains = (
                    await client.GetStateAsync(new StateRequest { Node = name, OnlySummary = true }, stop)
                ).Drains;
                await NodeNames.DemandUnambiguousAsync(client.Node, [name], stop);
                // Several, while a new node has yet to take over the drain of its namesake.
                var ids = drains.Where(drain => drain.Node == name).Select(drain => drain.NodeId).ToList();
                if (ids.Count == 0)
                    ids.Add(
                        ByteString.CopyFrom((await NodeNames.FindLiveAsync(client.Node, [name], stop))[0].ToArray())
                    );
                var reply = new IntentReply();
                foreach (var id in ids)
                    reply.MergeFrom(
                        await client.Calls.DrainAsync(
                            new DrainRequest { NodeId = id, Undo = true },
                            client.Options(stop)
                        )
                    );
                run.Answer(
                    () => new ChangeJson(reply.Changed, reply.Revision, Done: true, []),
                    screen =>
                        screen.Out.WriteLine(
                            reply.Changed
                                ? $"{name} takes instances again. 'crux rebalance' moves some to it."
                                : $"{name} was not draining."
                        )
                );
                return ExitCode.Ok;
            }));
        return command;
    }

    public static Argument<string> ServiceArgument() =>
        UnsetVariable.Refuse(new Argument<string>("SERVICE") { Description = "A service, as its list names it" });

    private static Argument<string> NodeArgument() =>
        UnsetVariable.Refuse(new Argument<string>("NODE") { Description = NodeNames.InWords });
}
