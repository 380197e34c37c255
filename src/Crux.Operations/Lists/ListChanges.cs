using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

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
            : await ComposeProjects.ApplyAsync(client, source, terms, cancellationToken);
    }

    public static async Task<Outcome<ChangeResult>> DeleteAsync(
        Session session,
        DeleteListRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var name = await AppliedLists.NameOfAsync(client, request.Source, cancellationToken);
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

    public static async Task<Outcome<ChangeResult>> ApplyFileAsync(
        PlacementClient client,
        ListFile file,
        string keyPath,
        ApplyTerms terms,
        CancellationToken cancellationToken
    )
    {
        // Before the images are sent, so that a wrong key fails at once.
        OperatorOrders.Read(keyPath).Dispose();
        var body = await file.ResolveAsync(client, keyPath, terms.Overrides, cancellationToken);
        var draft = new ListDraft(body) { Planned = file.WithoutSalts(body) };
        return await ApplyDraftAsync(client, draft, keyPath, terms, cancellationToken);
    }

    /// <summary>Commits a draft, and waits for it if that is asked for.</summary>
    /// <param name="committed">Runs once the change is stored, if it is one.</param>
    public static async Task<Outcome<ChangeResult>> ApplyDraftAsync(
        PlacementClient client,
        ListDraft draft,
        string keyPath,
        ApplyTerms terms,
        CancellationToken cancellationToken,
        Action? committed = null
    )
    {
        var (overrides, conditions, wait) = terms;
        var name = draft.Body.Name;
        var list = KhanList.Read(draft.Body.Source);
        using var key = OperatorOrders.Read(keyPath);
        await SharedAddressCheck.DemandFreeAsync(client.Session, list, cancellationToken);
        var revision = await conditions.DemandAsync(client, name, draft.Planned ?? draft.Body, cancellationToken);
        var reply = await SendAsync(client, key, draft, revision, overrides, cancellationToken);
        if (reply.Changed)
            committed?.Invoke();
        if (draft.Manifests.Sum(it => it.Secrets.Count) is > 0 and var secrets)
            client.Session.Report($"Set {PlacementText.Count(secrets, "secret")}.");
        var (watched, rollouts) = (new StateRequest { List = name }, new RolloutWait(isRevertWanted: false));
        if (!wait.IsAsked)
            await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        var done =
            !reply.Changed ? $"The list '{name}' is unchanged."
            : draft.RollbackTo > 0 ? $"Rolled the list '{name}' back to revision {draft.RollbackTo}."
            : draft.Only.Count > 0 ? $"Applied {PlacementText.Names([.. draft.Only])} of the list '{name}'."
            : $"Applied the list '{name}', with {PlacementText.Count(list.Services.Count, "service")}.";
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            wait,
            watched,
            state =>
                draft.Only.Count == 0
                    ? rollouts.OfList(state, list.Services.Count)
                    : rollouts.OfList(PartOf(state, draft.Only), draft.Only.Count),
            cancellationToken,
            verdict => IngressWait.ConfirmAsync(client, list, reply.Revision, verdict, wait.Limit, cancellationToken)
        );
    }

    // A service that is left as it is may be broken or at its canary, which says nothing of the applied ones.
    private static PlacementState PartOf(PlacementState state, IReadOnlyCollection<string> services)
    {
        var part = state.Clone();
        part.Services.Clear();
        part.Services.AddRange(state.Services.Where(service => services.Contains(service.Name)));
        part.Instances.Clear();
        part.Instances.AddRange(state.Instances.Where(instance => services.Contains(instance.Name)));
        return part;
    }

    /// <summary>Signs a resolved list, and stores it.</summary>
    /// <param name="revision">The one that the stored list must have; null for any.</param>
    public static async Task<IntentReply> SendAsync(
        PlacementClient client,
        Node.Security.OperatorKey key,
        ListDraft draft,
        long? revision,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
        var flockId = $"{flock.Bloc}/{flock.Flock}";
        var document = SignedDocument.Sign(key.Signer, ListFormat.Kind, flockId, draft.Body.ToByteArray());
        var request = new ApplyRequest
        {
            Document = ByteString.CopyFrom(document),
            Table = ServiceTables.Sign(key.Signer, flockId, document),
            AllowStop = client.Session.AllowsStop,
            Flags = { overrides.Flags },
            Scaled = draft.Scaled,
            RollbackTo = draft.RollbackTo,
            Only = { draft.Only },
            TakesOver = draft.TakesOver,
        };
        foreach (var update in draft.Manifests)
        {
            var (app, _, basis, _) = update.Present;
            if (update.Next is null)
                request.IfManifestRevisions[client.Node.Qualify(app)] = basis;
            else
                request.Manifests.Add(
                    new ManifestChange
                    {
                        Document = update.Document,
                        BaseRevision = basis,
                        Secrets = { update.Secrets },
                    }
                );
        }
        if (revision is not null)
            request.IfRevision = revision.Value;
        try
        {
            return await client.Calls.ApplyAsync(request, client.Options(cancellationToken));
        }
        catch (RpcException lost)
            when (lost.StatusCode is StatusCode.Unavailable or StatusCode.Internal
                && !cancellationToken.IsCancellationRequested
            )
        {
            throw new Failure(
                ExitCode.Unreachable,
                "The node went away before it answered, so the flock has either all of this change or none of it. "
                    + $"'crux history {draft.Body.Name}' on another node shows which."
            );
        }
    }
}
