using Crux.Compose;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Imports, plans and applies a Compose project: its list, and the images and secrets that this needs.</summary>
public static class ComposeProjects
{
    /// <summary>Translates a project to a list. It needs no node.</summary>
    public static Task<Outcome<Translation>> ImportAsync(Session session, ListOrProject project, CancellationToken _)
    {
        var options = project.Read(session.Caller);
        var translation = new ProjectList(session, options).Translation;
        // Applying the list sets no secret, as applying the Compose file does.
        var secrets = translation
            .Secrets.Where(secret => secret.Value is not null)
            .GroupBy(secret => secret.Api)
            .Select(own => new Message(
                MessageKind.Todo,
                new(options.Files[0], 1),
                "",
                "secrets",
                $"Applying the Compose file sets the secrets of {own.Key}. For the list, run 'crux secret set {own.Key} KEY' for {string.Join(", ", own.Select(it => it.Key))}."
            ));
        return Task.FromResult<Outcome<Translation>>(
            translation with
            {
                Messages = [.. translation.Messages, .. secrets],
            }
        );
    }

    /// <summary>The draft for a preview. It builds images, and changes nothing in the flock.</summary>
    public static async Task<ListDraft> PreviewAsync(
        PlacementClient client,
        ListOrProject source,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        var session = client.Session;
        var (state, list) = await ReadAsync(client, source.Read(session.Caller), overrides, cancellationToken);
        var part = await ProjectPart.ReadAsync(client, list, source.Only, keyPath: null, cancellationToken);
        if (part is null && DescribeOrphans(state, list) is { } orphans)
            session.Warn($"{orphans}. 'crux apply' needs {Objection.RemoveOrphans}.");

        var secrets = await ProjectSecrets.ReadAsync(client, list, part?.Chosen, cancellationToken);
        await secrets.TryCompareAsync(session.Options.KeyPath, cancellationToken);
        secrets.DemandNoneLost(state);

        var draft = await ResolveAsync(client, (state, list, part), keyPath: null, overrides, cancellationToken);
        foreach (
            var (line, text) in OfChosen(await FindLeftVolumesAsync(client, state, list, cancellationToken), list, part)
        )
            session.Warn(
                $"{list.Translation.Origins[line - 1].Service}: {text} 'crux apply' needs {Objection.SwitchVolumes}."
            );
        return draft with { Manifests = await secrets.PrepareAsync(keyPath: null, cancellationToken) };
    }

    public static async Task<Outcome<ChangeResult>> ApplyAsync(
        PlacementClient client,
        ListOrProject source,
        ApplyTerms terms,
        CancellationToken cancellationToken
    )
    {
        var session = client.Session;
        var keyPath = session.KeyPath;
        var overrides = terms.Overrides;
        var (state, list) = await ReadAsync(client, source.Read(session.Caller), overrides, cancellationToken);
        var part = await ProjectPart.ReadAsync(client, list, source.Only, keyPath, cancellationToken);
        if (part is null && DescribeOrphans(state, list) is { } orphans && !overrides.RemoveOrphans)
        {
            var remedy =
                source.Skipped.Length > 0
                    ? "check --skip, which stops a service that runs, and --profile and --file"
                    : "add the missing --profile or --file, or give this project a name of its own with --project-name";
            throw new Failure(
                ExitCode.No,
                $"{orphans}; nothing was changed. If that is meant, add {Objection.RemoveOrphans}. Otherwise {remedy}."
            );
        }

        var secrets = await ProjectSecrets.ReadAsync(client, list, part?.Chosen, cancellationToken);
        await secrets.CompareAsync(keyPath, cancellationToken);
        secrets.DemandNoneLost(state);
        if (secrets.Pending.FindAll(secret => secret.Value is null) is [_, ..] missing)
        {
            var commands = string.Join("; ", missing.Select(secret => $"crux secret set {secret.Api} {secret.Key}"));
            throw new Failure(
                ExitCode.No,
                $"Some secrets have no value; nothing was changed. Give them one in the project, or run: {commands}"
            );
        }
        var manifests = await secrets.PrepareAsync(keyPath, cancellationToken);
        var draft = await ResolveAsync(client, (state, list, part), keyPath, overrides, cancellationToken);

        const string Advice = $"Undo the change, or add {Objection.SwitchVolumes}; the old volume is kept either way.";
        var left = overrides.SwitchVolumes ? [] : await FindLeftVolumesAsync(client, state, list, cancellationToken);
        ProjectReport.Demand(
            session,
            list.Translation,
            "volume",
            OfChosen(left, list, part).Select(it => (it.Line, $"{it.Text} {Advice}"))
        );
        await ProjectIdentity.KeepAsync(session, list, cancellationToken);
        // The other services come from the applied list, so another apply in between would be undone.
        if (part is not null && terms.Conditions.Revision is null)
            terms = terms with { Conditions = new(part.ListRevision) };
        return await ListChanges.ApplyDraftAsync(
            client,
            draft with
            {
                Manifests = manifests,
            },
            keyPath,
            terms,
            cancellationToken
        );
    }

    // Builds and resolves the images.
    private static async Task<ListDraft> ResolveAsync(
        PlacementClient client,
        (ProjectState State, ProjectList List, ProjectPart? Part) project,
        string? keyPath,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        var (state, list, part) = project;
        var built = part?.WithOwnBuilds(list) ?? list.Translation;
        using var builder = new ImageBuilder(client.Session, built, Path.GetDirectoryName(list.File.Path)!);
        var file = list.File with { Archives = await builder.BuildAsync(cancellationToken), Only = part?.Chosen };
        var body = await file.ResolveAsync(client, keyPath, overrides, cancellationToken);
        list.KeepImageVolumes(body, state.Stored.Applied, overrides.SwitchVolumes);
        body.Source = list.Translation.Text;
        if (
            list.Translation.Revisions.Count > 0
            && await StoredList.FindAsync(client, body.Name, cancellationToken) is { } stored
        )
        {
            list.HoldUnchanged(body, stored);
            body.Source = list.Translation.Text;
            list.File.Demand(client.Session, ConfinedServices.Mark(body, list.File.List, stored));
        }
        return part is null
            ? new(body)
            : new(await part.MergeAsync(client, body, cancellationToken))
            {
                Only = [.. part.Chosen.Order(StringComparer.Ordinal)],
            };
    }

    private static IEnumerable<(int Line, string Text)> OfChosen(
        List<(int Line, string Text)> problems,
        ProjectList list,
        ProjectPart? part
    ) =>
        part is null
            ? problems
            : problems.IntersectBy(
                list.File.List.Services.Where(it => part.Chosen.Contains(it.Name)).Select(it => it.Line),
                it => it.Line
            );

    private static async Task<(ProjectState, ProjectList)> ReadAsync(
        PlacementClient client,
        ComposeOptions project,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var identified = ProjectList.Identify(client.Session, project);
        var name = Translation.ListNameOf(identified);
        var state = await ProjectState.ReadAsync(client, name, overrides, cancellationToken);
        ProjectIdentity.DemandOwner(identified, state);
        if (
            state.Stored.Applied is null
            && identified.IsChosenByVariable
            && ProjectList.FindPlainName(client.Session, project) is { } earlier
        )
            await ProjectIdentity.DemandSameNameAsync(client, name, earlier, cancellationToken);
        var list = new ProjectList(client.Session, project with { Stored = state.Stored });
        await ProjectIdentity.DemandOwnVolumesAsync(client, state, list, cancellationToken);
        ProjectReport.Tell(client.Session, list.Translation.Messages.Where(IsNews));
        return (state, list);
    }

    // These say what to do with an imported list, and are done or checked here, or by proctor.
    private static bool IsNews(Message message) => message.Topic is not ("build" or "secret not set" or "ingress");

    private static string? DescribeOrphans(ProjectState state, ProjectList list) =>
        state.Stored.Applied is { } applied
        && ProjectChanges.FindOrphans(applied, list.File.List).ToList() is [_, ..] orphans
            ? $"The list '{list.File.Name}' runs {PlacementText.Names(orphans)}, which this project lacks and would stop"
            : null;

    private static async Task<List<(int Line, string Text)>> FindLeftVolumesAsync(
        PlacementClient client,
        ProjectState state,
        ProjectList list,
        CancellationToken cancellationToken
    )
    {
        var next = list.File.List;
        if (state.Unavailable.Length > 0 && next.Services.Any(service => service.Program.AllVolumes.Any()))
            client.Session.Warn($"The flock's volumes could not be compared with the project's. {state.Unavailable}");
        if (!VolumeChanges.FindUnused(list.File.Name, next, state.VolumeIds, state.Stored.NamedVolumes, []).Any())
            return [];

        // The lists decide, and not the volume's state: the instance of a deleted list may still be stopping.
        var namesakes = (await client.GetListsAsync("", cancellationToken)).Where(other =>
            other.Name != list.File.Name
            && other.Instances.Any(instance => instance.StartsWith($"{list.File.Name}-", StringComparison.Ordinal))
        );
        // The node sends the text only of a list that is asked for by name.
        List<KhanList> others = [];
        foreach (var other in namesakes)
            others.AddRange(
                (await client.GetListsAsync(other.Name, cancellationToken)).Select(it => KhanList.Read(it.Source))
            );
        return [.. VolumeChanges.FindUnused(list.File.Name, next, state.VolumeIds, state.Stored.NamedVolumes, others)];
    }
}
