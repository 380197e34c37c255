using System.CommandLine;
using Crux.Cli.Placement;
using Crux.Compose;
using Crux.Intent;
using Crux.Khan;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Compose;

/// <summary><c>crux plan</c> and <c>crux apply</c> for a Compose project: its list, and the images and secrets that this needs.</summary>
internal static class ProjectCommands
{
    private const string SwitchName = "--switch-volumes";

    public static Option<bool> SwitchVolumes =>
        new(SwitchName) { Description = "For a Compose file: go on although a service would lose the volume that it has now" };

    /// <summary>The list for a preview. It builds images, and changes nothing in the flock.</summary>
    public static async Task<ListBody> PreviewAsync(PlacementClient client, GlobalOptions options, ComposeOptions project, CancellationToken cancellationToken)
    {
        var (run, list) = (client.Run, new ProjectList(client.Run, project));
        ProjectReport.Tell(run, list.Translation.Messages.Where(IsNews));
        foreach (var (line, text) in await FindLeftVolumesAsync(client, list, cancellationToken))
            run.Warn($"{list.Translation.Origins[line - 1].Service}: {text} 'crux apply' needs {SwitchName}.");
        var keyPath = run.Parsed.GetValue(options.OperatorKey);
        var pending = await new ProjectSecrets(client, options, keyPath).FindPendingAsync(list.Translation.Secrets, cancellationToken);
        if (keyPath is null && list.Translation.Secrets.Count > pending.Count)
            run.Warn("Without an operator key, the plan does not show whether the value of a secret has changed.");
        using var builder = new ImageBuilder(run, list.Translation, Path.GetDirectoryName(project.Files[0])!);
        var body = await (list.File with { Archives = await builder.BuildAsync(cancellationToken) }).ResolveAsync(client, keyPath: null, cancellationToken);
        body.Source = list.TextWithout(pending);
        return body;
    }

    public static async Task<int> ApplyAsync(
        PlacementClient client, GlobalOptions options, ComposeOptions project, Waiting waiting, CancellationToken cancellationToken)
    {
        var (run, list) = (client.Run, new ProjectList(client.Run, project));
        var keyPath = run.Parsed.GetValue(options.OperatorKey)!;
        ProjectReport.Tell(run, list.Translation.Messages.Where(IsNews));
        const string Advice = $"Undo the change, or add {SwitchName}; the old volume is kept either way. See docs/compose.md.";
        if (!run.Parsed.GetValue<bool>(SwitchName))
            ProjectReport.Demand(run, list.Translation, "volume", (await FindLeftVolumesAsync(client, list, cancellationToken)).Select(it => (it.Line, $"{it.Text} {Advice}")));
        var secrets = new ProjectSecrets(client, options, keyPath);
        var pending = await secrets.FindPendingAsync(list.Translation.Secrets, cancellationToken);
        if (pending.FindAll(secret => secret.Value is null) is [_, ..] missing)
        {
            var commands = string.Join("; ", missing.Select(secret => $"crux secret set {secret.Api} {secret.Key}"));
            throw new Failure(ExitCode.No, $"Some secrets have no value; nothing was changed. Give them one in the project, or run: {commands}");
        }
        using var builder = new ImageBuilder(run, list.Translation, Path.GetDirectoryName(project.Files[0])!);
        var file = list.File with { Archives = await builder.BuildAsync(cancellationToken) };
        return await ApplyCommand.ApplyAsync(client, file, keyPath, waiting, waiting.IsAsked(run), cancellationToken, pending.Count == 0 ? null : StoreAsync);

        // A new secret restarts its service, so it is stored only if the list will be taken.
        async Task StoreAsync(ListBody body)
        {
            var request = new PreviewRequest { List = new ListBody(body) { Source = list.TextWithout(pending) } };
            var preview = await client.Calls.PreviewAsync(request, client.Options(cancellationToken));
            if (preview.Stops.Count > 0 && !run.AllowsStop)
                throw new Failure(ExitCode.No, StopText.Unchanged(preview.Stops));
            if (Hordes.VerdictJson.Of(preview.Admission) is { Admitted: false })
                throw new Failure(ExitCode.No, "The horde denies this list; nothing was changed. 'crux plan' says why.");
            await secrets.StoreAsync(pending, cancellationToken);
            if (!run.IsJson)
                run.Terminal.Out.WriteLine($"Set {PlacementText.Count(pending.Count, "secret")}.");
        }
    }

    // These two say what to do with an imported list, and are done or checked here.
    private static bool IsNews(Message message) => message.Topic is not ("build" or "secret not set");

    private static async Task<List<(int Line, string Text)>> FindLeftVolumesAsync(PlacementClient client, ProjectList list, CancellationToken cancellationToken) =>
        await client.GetListsAsync(list.File.Name, cancellationToken) is [var applied]
            ? [.. VolumeChanges.Find(KhanList.Read(applied.Source), list.File.List)]
            : [];
}
