using Crux.Cli.Placement;
using Crux.Compose;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Compose;

/// <summary><c>crux plan</c> and <c>crux apply</c> for a Compose project: its list, and the images and secrets that this needs.</summary>
internal static class ProjectCommands
{
    /// <summary>The list for a preview. It builds images, and changes nothing in the flock.</summary>
    public static async Task<ListBody> PreviewAsync(
        PlacementClient client,
        GlobalOptions options,
        ComposeOptions project,
        CancellationToken cancellationToken
    )
    {
        var run = client.Run;
        var (state, list) = await ReadAsync(client, project, cancellationToken);
        if (DescribeOrphans(state, list) is { } orphans)
            run.Warn($"{orphans}. 'crux apply' needs {Objection.RemoveOrphans}.");

        var keyPath = run.Parsed.GetValue(options.OperatorKey);
        var secrets = new ProjectSecrets(client, options, keyPath);
        var pending = await secrets.FindPendingAsync(list.Translation.Secrets, cancellationToken);
        await secrets.DemandNoneLostAsync(list, pending, state, cancellationToken);
        if (keyPath is null && list.Translation.Secrets.Count > pending.Count)
            run.Warn("Without an operator key, the plan does not show whether the value of a secret has changed.");

        using var builder = new ImageBuilder(run, list.Translation, Path.GetDirectoryName(project.Files[0])!);
        var file = list.File with { Archives = await builder.BuildAsync(cancellationToken) };
        var body = await file.ResolveAsync(client, keyPath: null, cancellationToken);
        list.KeepImageVolumes(body, state.Stored.Applied);
        foreach (var (line, text) in await FindLeftVolumesAsync(client, state, list, cancellationToken))
            run.Warn(
                $"{list.Translation.Origins[line - 1].Service}: {text} 'crux apply' needs {Objection.SwitchVolumes}."
            );
        body.Source = list.TextWithout(pending);
        return body;
    }

    public static async Task<int> ApplyAsync(
        PlacementClient client,
        GlobalOptions options,
        ComposeOptions project,
        Waiting waiting,
        CancellationToken cancellationToken
    )
    {
        var run = client.Run;
        var keyPath = run.Parsed.GetValue(options.OperatorKey)!;
        var flags = ChangeFlags.Of(run);
        var (state, list) = await ReadAsync(client, project, cancellationToken);
        if (DescribeOrphans(state, list) is { } orphans && !flags.Contains(Objection.RemoveOrphans))
        {
            throw new Failure(
                ExitCode.No,
                $"{orphans}; nothing was changed. If that is meant, add {Objection.RemoveOrphans}. "
                    + "Otherwise add the missing --profile or --file, or give this project a name of its own with --project-name."
            );
        }

        var secrets = new ProjectSecrets(client, options, keyPath);
        var pending = await secrets.FindPendingAsync(list.Translation.Secrets, cancellationToken);
        await secrets.DemandNoneLostAsync(list, pending, state, cancellationToken);
        if (pending.FindAll(secret => secret.Value is null) is [_, ..] missing)
        {
            var commands = string.Join("; ", missing.Select(secret => $"crux secret set {secret.Api} {secret.Key}"));
            throw new Failure(
                ExitCode.No,
                $"Some secrets have no value; nothing was changed. Give them one in the project, or run: {commands}"
            );
        }

        using var builder = new ImageBuilder(run, list.Translation, Path.GetDirectoryName(project.Files[0])!);
        var file = list.File with { Archives = await builder.BuildAsync(cancellationToken) };
        return await ApplyCommand.ApplyAsync(
            client,
            file,
            keyPath,
            waiting,
            waiting.IsAsked(run),
            cancellationToken,
            PrepareAsync
        );

        async Task PrepareAsync(ListBody body)
        {
            const string Advice =
                $"Undo the change, or add {Objection.SwitchVolumes}; the old volume is kept either way.";
            list.KeepImageVolumes(body, state.Stored.Applied);
            body.Source = list.Translation.Text;
            var left = flags.Contains(Objection.SwitchVolumes)
                ? []
                : await FindLeftVolumesAsync(client, state, list, cancellationToken);
            ProjectReport.Demand(run, list.Translation, "volume", left.Select(it => (it.Line, $"{it.Text} {Advice}")));
            if (pending.Count == 0)
                return;

            // A new secret restarts its service, so it is stored only if the list will be taken.
            await DemandAcceptedAsync(
                client,
                new ListBody(body) { Source = list.TextWithout(pending) },
                cancellationToken
            );
            var stored = new IntentReply { Revision = await secrets.StoreAsync(pending, cancellationToken) };

            // New secrets start an update. Proctor must have seen it, or --wait would follow one that is about to be superseded.
            if (state.Stored.Applied is not null)
                await Waiting.DemandTakenAsync(
                    client,
                    stored,
                    new StateRequest { OnlySummary = true },
                    cancellationToken
                );
            if (!run.IsJson)
                run.Terminal.Out.WriteLine($"Set {PlacementText.Count(pending.Count, "secret")}.");
        }
    }

    private static async Task<(ProjectState, ProjectList)> ReadAsync(
        PlacementClient client,
        ComposeOptions project,
        CancellationToken cancellationToken
    )
    {
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var state = await ProjectState.ReadAsync(client, ProjectList.NameOf(client.Run, project), cancellationToken);
        var list = new ProjectList(client.Run, project with { Stored = state.Stored });
        ProjectReport.Tell(client.Run, list.Translation.Messages.Where(IsNews));
        return (state, list);
    }

    private static async Task DemandAcceptedAsync(
        PlacementClient client,
        ListBody body,
        CancellationToken cancellationToken
    )
    {
        var preview = await client.Calls.PreviewAsync(
            new PreviewRequest { List = body },
            client.Options(cancellationToken)
        );
        var objections = preview.Objections.Select(it => new Objection(it.Service, it.Text, it.Flag));
        if (Objection.FindRefusal(objections, ChangeFlags.Of(client.Run)) is { } refusal)
            throw new Failure(ExitCode.No, refusal);
        if (preview.Stops.Count > 0 && !client.Run.AllowsStop)
            throw new Failure(ExitCode.No, StopText.Unchanged(preview.Stops));
        if (Hordes.VerdictJson.Of(preview.Admission) is { Admitted: false })
            throw new Failure(ExitCode.No, "The horde denies this list; nothing was changed. 'crux plan' says why.");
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
            client.Run.Warn($"The flock's volumes could not be compared with the project's. {state.Unavailable}");
        if (!VolumeChanges.FindUnused(list.File.Name, next, state.VolumeIds, []).Any())
            return [];

        // The lists decide, and not the volume's state: the instance of a deleted list may still be stopping.
        var others = (await client.GetListsAsync("", cancellationToken)).Where(other => other.Name != list.File.Name);
        return
        [
            .. VolumeChanges.FindUnused(
                list.File.Name,
                next,
                state.VolumeIds,
                others.Select(other => KhanList.Read(other.Source))
            ),
        ];
    }
}
