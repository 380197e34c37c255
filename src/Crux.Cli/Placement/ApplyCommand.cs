using System.CommandLine;
using Crux.Intent.Lists;
using Crux.Node.Systems;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>crux apply</c>: signs a list, and makes it what should run.</summary>
internal static class ApplyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = UnsetVariable.Refuse(new Argument<string>("FILE") { Description = "A list; its name is the file's, without the extension" });
        var waiting = new Waiting("everything in the list serves", mayForce: true);
        var command = new TaughtCommand("apply", "Makes a list what should run, in place of the list of the same name.")
        {
            Arguments = { path },
            Options = { options.AllowStop },
            Examples = [("crux apply shop.khan --wait", "see 'crux plan' first for what it will change")],
        };
        waiting.AddTo(command);
        OperatorOrders.NeedKey(command, options);
        command.SetAction(PlacementClient.Action(terminal, options, (client, stop) =>
            ApplyAsync(client, ListFile.Read(client.Run.Parsed.GetValue(path)!), client.Run.Parsed.GetValue(options.OperatorKey)!, waiting, waiting.IsAsked(client.Run), stop)));
        return command;
    }

    public static async Task<int> ApplyAsync(PlacementClient client, ListFile file, string keyPath, Waiting waiting, bool waits, CancellationToken cancellationToken)
    {
        using var key = OperatorOrders.Read(keyPath);
        var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
        var body = await file.ResolveAsync(client, keyPath, cancellationToken);
        var flockId = $"{flock.Bloc}/{flock.Flock}";
        var document = SignedDocument.Sign(key, ListFormat.Kind, flockId, body.ToByteArray());
        var request = new ApplyRequest
        {
            Document = ByteString.CopyFrom(document),
            Table = ServiceTables.Sign(key, flockId, document),
            AllowStop = client.Run.AllowsStop,
        };
        var reply = await client.Calls.ApplyAsync(request, client.Options(cancellationToken));
        var (watched, rollouts) = (new StateRequest { List = file.Name }, new RolloutWait(isRevertWanted: false));
        if (!waits)
            await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        var done = reply.Changed ? $"Applied the list '{file.Name}', with {PlacementText.Count(file.List.Services.Count, "service")}." : $"The list '{file.Name}' is unchanged.";
        return await waiting.FinishAsync(client, reply, done, waits, watched, state => rollouts.OfList(state, file.List.Services.Count), cancellationToken);
    }
}
