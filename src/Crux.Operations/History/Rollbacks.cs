using Crux.Compose;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Lists;
using Crux.Operations.Manifests;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.History;

/// <summary>Signs an earlier revision of a list again, and applies it like any other list.</summary>
public static class Rollbacks
{
    /// <summary>A warning only counts further secrets. The plan has them all.</summary>
    private const int MaxSecretsNamed = 20;

    public static async Task<Outcome<ListPlan>> PlanAsync(
        Session session,
        RollbackRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (draft, _) = await PrepareAsync(client, request, keyPath: null, cancellationToken);
        WarnOfLimits(session, draft);
        return await ListPlans.PlanAsync(client, draft, request.Terms.Overrides, planId: null, cancellationToken);
    }

    public static async Task<Outcome<ChangeResult>> RollBackAsync(
        Session session,
        RollbackRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (draft, listRevision) = await PrepareAsync(client, request, session.KeyPath, cancellationToken);
        if (request.Show is { } show && !session.Caller.IsProgram)
            await ShowAsync(client, draft, show, cancellationToken);
        var terms = request.Terms with { Conditions = new(listRevision) };
        return await ListChanges.ApplyDraftAsync(client, draft, session.KeyPath, terms, cancellationToken, () =>
            WarnOfLimits(session, draft)
        );
    }

    private static async Task ShowAsync(
        PlacementClient client,
        ListDraft draft,
        Action<ListPlan> show,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var preview = await draft.PreviewAsync(client, cancellationToken);
            show(new ListPlan(preview, [], PlanId: null) { Settings = draft.ListSettings() });
        }
        catch (RpcException problem) when (OperatorOrders.IsRefusal(problem.StatusCode))
        {
            // An apply needs no proctor. If the list itself is at fault, the apply says so.
            client.Session.Caller.Log($"There is no plan. {problem.Status.Detail}");
        }
    }

    // Also returns the revision in group info of the list that the draft replaces.
    private static async Task<(ListDraft Draft, long ListRevision)> PrepareAsync(
        PlacementClient client,
        RollbackRequest request,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        var (list, revisions) = await ListHistories.ReadAsync(client, request.List, cancellationToken);
        var listRevision = request.Terms.Conditions.Demand(list.Name, body: null, list);
        var wayBack = new WayBack(revisions);
        var target = request.To is { } number
            ? DemandDeploy(list.Name, ListHistories.Find(list.Name, revisions, number), wayBack)
            : wayBack.FindDefault() ?? throw NoWayBack(list.Name, revisions);
        var (body, sources) = wayBack.Unscale(target);
        if (body.Name != list.Name || body.Horde != client.Node.Horde)
            throw new Failure(
                ExitCode.Refused,
                $"The store lacks revision {target.Entry.Number} of '{list.Name}'. Choose another with --to."
            );

        using var signer = await ManifestSigner.OpenAsync(client.Node, keyPath, cancellationToken);
        if (keyPath is not null)
        {
            var proof = await RevisionProof.OpenAsync(client.Node, keyPath, former: null, cancellationToken);
            var review = $"crux rollback {list.Name} --to {target.Entry.Number} --dry-run";
            proof.Demand(target, target.Manifests, review);
            sources.ForEach(source => proof.Demand(source, manifests: [], review));
        }
        var notes = wayBack.KeepCounts(body);

        // A service that is replaced gets today's network defaults, as in any apply.
        var khan = KhanList.Read(body.Source);
        body.Confined.Clear();
        body.Version = ListFormat.VersionFor(body.Horde);
        if (
            khan
                .Errors.Concat(await ConfinedServices.MarkAsync(client, body, khan, cancellationToken))
                .FirstOrDefault() is
            { } error
        )
            throw new Failure(
                ExitCode.No,
                $"Revision {target.Entry.Number} is no valid list any more; nothing was changed. {error.Message} {error.Suggestion}"
            );

        var present = await ManifestClient.ReadPresentAsync(
            client.Session,
            khan.Services.Select(it => it.Name),
            cancellationToken
        );
        var updates = present.ConvertAll(it => Restore(it, target, request.KeepsSecrets, signer));
        signer.DemandVerified(
            updates
                .Where(it => it is { Next: not null, Present.Manifest: not null })
                .Select(it => (it.Present.App, it.Present.Manifest!))
        );
        var draft = new ListDraft(body)
        {
            Manifests = updates,
            RollbackTo = target.Entry.Number,
            Notes = notes,
        };
        return (draft, listRevision);
    }

    private static Revision DemandDeploy(string list, Revision named, WayBack wayBack)
    {
        if (named.Entry.Cause != RevisionCauses.Scale)
            return named;
        var advice = wayBack.FindDeployBefore(named) is { } deploy
            ? $"Use --to {deploy.Entry.Number}, which has the rest of it, and 'crux scale' for the count."
            : $"See 'crux history {list}'.";
        throw new Failure(
            ExitCode.No,
            $"Revision {named.Entry.Number} is a scale, which is no revision to go back to; nothing was changed. {advice}"
        );
    }

    private static Failure NoWayBack(string list, List<Revision> revisions) =>
        new(
            ExitCode.No,
            revisions.Count == 1
                ? $"The list '{list}' has no earlier revision; nothing was changed. See 'crux history {list}'."
                : $"The earlier revisions of '{list}' have failed, or differ only in a count; nothing was changed. Name one of 'crux history {list}' with --to."
        );

    private static ManifestUpdate Restore(
        PresentManifest present,
        Revision target,
        bool keepsSecrets,
        ManifestSigner signer
    )
    {
        var unchanged = new ManifestUpdate(present, Next: null, Secrets: []);
        var earlier = target.Manifests.GetValueOrDefault(present.App);
        if (earlier is null && present.Manifest is null)
            return unchanged;
        var body = EarlierSettings.Restore(present.Manifest, earlier, keepsSecrets);
        var update = unchanged with { Next = signer.Sign(present.App, body, present.LastVersion) };
        return ServiceSettingJson.Of(present.App, update.Changes).Any() || signer.NeedsNewSignature(present)
            ? update
            : unchanged;
    }

    private static void WarnOfLimits(Session session, ListDraft draft)
    {
        session.Warn(
            "Data does not go back: volumes stay as they are, and so does what finished jobs such as migrations have done."
        );
        foreach (var note in draft.Notes)
            session.Warn(note);
        var secrets = draft
            .ListSettings()
            .Where(it => it.Kind == "secret" && !ServiceSecret.IsShipped(it.Key))
            .Select(it => $"{it.Key} of {it.Service}")
            .ToList();
        if (secrets.Count > 0)
        {
            var more = secrets.Count > MaxSecretsNamed ? $" and {secrets.Count - MaxSecretsNamed} more" : "";
            session.Warn(
                $"These secrets go back: {string.Join(", ", secrets.Take(MaxSecretsNamed))}{more}. "
                    + "A password that a database has stored does not."
            );
        }
        var followers = KhanList
            .Read(draft.Body.Source)
            .Services.Where(it => it.Program.Update.Follows)
            .Select(it => it.Name);
        foreach (var name in followers)
            session.Warn(
                $"{name} follows the newest build, and returns to it. To leave a build, use 'crux update revert {name}'."
            );
    }
}
