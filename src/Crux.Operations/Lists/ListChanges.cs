using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Store.Wire;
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
        return await ApplyDraftAsync(client, new ListDraft(body), keyPath, terms, cancellationToken);
    }

    /// <summary>Commits a draft, and waits for it if that is asked for.</summary>
    public static async Task<Outcome<ChangeResult>> ApplyDraftAsync(
        PlacementClient client,
        ListDraft draft,
        string keyPath,
        ApplyTerms terms,
        CancellationToken cancellationToken
    )
    {
        var (overrides, conditions, wait) = terms;
        var name = draft.Body.Name;
        var list = KhanList.Read(draft.Body.Source);
        using var key = OperatorOrders.Read(keyPath);
        var revision = await conditions.DemandAsync(client, name, draft.Body, cancellationToken);
        var reply = await SendAsync(client, key, draft, revision, overrides, cancellationToken);
        if (draft.Manifests.Sum(it => it.Secrets.Count) is > 0 and var secrets)
            client.Session.Report($"Set {PlacementText.Count(secrets, "secret")}.");
        var (watched, rollouts) = (new StateRequest { List = name }, new RolloutWait(isRevertWanted: false));
        if (!wait.IsAsked)
            await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        var done = reply.Changed
            ? $"Applied the list '{name}', with {PlacementText.Count(list.Services.Count, "service")}."
            : $"The list '{name}' is unchanged.";
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            wait,
            watched,
            state => rollouts.OfList(state, list.Services.Count),
            cancellationToken,
            verdict => IngressWait.ConfirmAsync(client, list, verdict, wait.Limit, cancellationToken)
        );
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
        return await client.Calls.ApplyAsync(request, client.Options(cancellationToken));
    }
}
