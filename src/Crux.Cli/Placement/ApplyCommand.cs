using System.CommandLine;
using Crux.Cli.Compose;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>crux apply</c>: signs a list, and makes it what should run.</summary>
internal static class ApplyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var waiting = new Waiting("everything in the list serves", mayForce: true);
        var command = new TaughtCommand(
            "apply",
            "Makes a list or a Compose file what should run, in place of the list of the same name.",
            Traits.InHorde,
            checkWith: "crux lists"
        )
        {
            Options = { options.AllowStop, ListConditions.Revision, ListConditions.Plan },
            Examples =
            [
                ("crux apply shop.khan --wait", "see 'crux plan' first for what it will change"),
                ("crux apply compose.yaml --wait", "also sets its secrets"),
            ],
        };
        var project = new ProjectOptions(
            command,
            "FILE",
            "A list, whose name is the file's without the extension; or a Compose file"
        );
        command.Add(ChangeFlags.SwitchVolumes);
        command.Add(ChangeFlags.RemoveOrphans);
        command.Add(ChangeFlags.Pull);
        waiting.AddTo(command);
        command.NeedKey(options);
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, keyPath) = (client.Run, client.Run.Parsed.GetValue(options.OperatorKey)!);
                if (!project.NamesProject(run))
                {
                    var file = await ListFile.ReadAsync(client, project.PathIn(run), keyPath, stop);
                    return await ApplyAsync(client, file, keyPath, waiting, waiting.IsAsked(run), stop);
                }
                return ListConditions.NamesPlan(run)
                    ? throw new Failure(
                        ExitCode.Usage,
                        "The plan of a Compose file has no id, because it leaves out secrets. Use --if-revision."
                    )
                    : await ProjectCommands.ApplyAsync(client, options, project.Read(run), waiting, stop);
            }));
        return command;
    }

    /// <param name="prepare">Runs once the list is resolved, before it is sent.</param>
    public static async Task<int> ApplyAsync(
        PlacementClient client,
        ListFile file,
        string keyPath,
        Waiting waiting,
        bool waits,
        CancellationToken cancellationToken,
        Func<ListBody, Task>? prepare = null
    )
    {
        using var key = OperatorOrders.Read(keyPath);
        var body = await file.ResolveAsync(client, keyPath, cancellationToken);
        var revision = await ListConditions.DemandAsync(client, file.Name, body, cancellationToken);
        await (prepare?.Invoke(body) ?? Task.CompletedTask);
        var reply = await SendAsync(client, key, body, revision, cancellationToken);
        var (watched, rollouts) = (new StateRequest { List = file.Name }, new RolloutWait(isRevertWanted: false));
        if (!waits)
            await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        var done = reply.Changed
            ? $"Applied the list '{file.Name}', with {PlacementText.Count(file.List.Services.Count, "service")}."
            : $"The list '{file.Name}' is unchanged.";
        return await waiting.FinishAsync(
            client,
            reply,
            done,
            waits,
            watched,
            state => rollouts.OfList(state, file.List.Services.Count),
            cancellationToken,
            verdict =>
                Ingress.IngressWait.ConfirmAsync(
                    client,
                    file.List,
                    verdict,
                    waiting.LimitOf(client.Run),
                    cancellationToken
                )
        );
    }

    /// <summary>Signs a resolved list, and stores it.</summary>
    /// <param name="revision">The one that the stored list must have; null for any.</param>
    public static async Task<IntentReply> SendAsync(
        PlacementClient client,
        Node.Security.OperatorKey key,
        ListBody body,
        long? revision,
        CancellationToken cancellationToken
    )
    {
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
        var flockId = $"{flock.Bloc}/{flock.Flock}";
        var document = SignedDocument.Sign(key.Signer, ListFormat.Kind, flockId, body.ToByteArray());
        var request = new ApplyRequest
        {
            Document = ByteString.CopyFrom(document),
            Table = ServiceTables.Sign(key.Signer, flockId, document),
            AllowStop = client.Run.AllowsStop,
            Flags = { ChangeFlags.Of(client.Run) },
        };
        if (revision is not null)
            request.IfRevision = revision.Value;
        return await client.Calls.ApplyAsync(request, client.Options(cancellationToken));
    }
}
