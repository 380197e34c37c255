using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary>Signs a list and makes it what should run, or deletes one.</summary>
public static class ListChanges
{
    public static async Task<Outcome<ChangeResult>> ApplyAsync(
        Session session,
        ApplyListRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var ((source, terms), keyPath) = (request, session.KeyPath);
        if (!source.NamesProject(session.Caller))
        {
            var file = await ListFile.ReadAsync(client, source.Target!, keyPath, cancellationToken);
            return await ApplyFileAsync(client, file, keyPath, terms, cancellationToken);
        }
        return terms.Conditions.PlanId is not null
            ? throw new Failure(
                ExitCode.Usage,
                "The plan of a Compose file has no id, because it leaves out secrets. Use --if-revision."
            )
            : await ComposeProjects.ApplyAsync(client, source.Read(session.Caller), terms, cancellationToken);
    }

    public static async Task<Outcome<ChangeResult>> DeleteAsync(
        Session session,
        DeleteListRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var source = request.Source;
        var name = source.NamesProject(session.Caller, mustExist: true)
            ? ProjectList.NameOf(session, source.Read(session.Caller))
            : await AppliedLists.NameOfAsync(client, source.Target!, cancellationToken);
        var deletion = new NameRequest { Name = name, AllowStop = session.AllowsStop };
        if (
            await new ListConditions(request.IfRevision).DemandAsync(client, name, body: null, cancellationToken) is
            { } revision
        )
            deletion.IfRevision = revision;
        var reply = await client.Calls.DeleteAsync(deletion, client.Options(cancellationToken));
        var watched = new StateRequest { List = name, IncludeAbsent = true };
        return await Waiting.FinishAsync(
            client,
            reply,
            $"Deleted the list '{name}'.",
            request.Wait,
            watched,
            WaitVerdict.OfDeletion,
            cancellationToken
        );
    }

    /// <param name="prepare">Runs once the list is resolved, before it is sent. It returns whether it changed the flock.</param>
    public static async Task<Outcome<ChangeResult>> ApplyFileAsync(
        PlacementClient client,
        ListFile file,
        string keyPath,
        ApplyTerms terms,
        CancellationToken cancellationToken,
        Func<ListBody, Task<bool>>? prepare = null
    )
    {
        var (overrides, conditions, wait) = terms;
        using var key = OperatorOrders.Read(keyPath);
        var body = await file.ResolveAsync(client, keyPath, overrides, cancellationToken);
        var revision = await conditions.DemandAsync(client, file.Name, body, cancellationToken);
        var hasChanged = prepare is not null && await prepare(body);
        var reply = await SendAsync(client, key, body, revision, overrides, cancellationToken);
        reply.Changed |= hasChanged;
        var (watched, rollouts) = (new StateRequest { List = file.Name }, new RolloutWait(isRevertWanted: false));
        if (!wait.IsAsked)
            await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        var done = reply.Changed
            ? $"Applied the list '{file.Name}', with {PlacementText.Count(file.List.Services.Count, "service")}."
            : $"The list '{file.Name}' is unchanged.";
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            wait,
            watched,
            state => rollouts.OfList(state, file.List.Services.Count),
            cancellationToken,
            verdict => IngressWait.ConfirmAsync(client, file.List, verdict, wait.Limit, cancellationToken)
        );
    }

    /// <summary>Signs a resolved list, and stores it.</summary>
    /// <param name="revision">The one that the stored list must have; null for any.</param>
    public static async Task<IntentReply> SendAsync(
        PlacementClient client,
        Node.Security.OperatorKey key,
        ListBody body,
        long? revision,
        ListOverrides overrides,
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
            AllowStop = client.Session.AllowsStop,
            Flags = { overrides.Flags },
        };
        if (revision is not null)
            request.IfRevision = revision.Value;
        return await client.Calls.ApplyAsync(request, client.Options(cancellationToken));
    }
}
