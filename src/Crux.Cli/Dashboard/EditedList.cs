using Crux.Cli.Files;
using Crux.Cli.Placement;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Node.Systems;

namespace Crux.Cli.Dashboard;

/// <summary>Resolves a list from the page for a preview. Templates and images are those of the applied list, so the page can't read local files or reach a registry.</summary>
internal static class EditedList
{
    /// <exception cref="Failure">The list has errors, which the message shows.</exception>
    public static async Task<ListBody> ResolveAsync(PlacementClient client, string name, string text, CancellationToken cancellationToken)
    {
        if (HordeNames.HordeOf(name) is { Length: > 0 } horde)
            throw new Failure(ExitCode.Usage, $"Choose the horde {horde} in the side bar to plan this list.");
        var applied = await client.GetListsAsync(name, cancellationToken) is [var stored] && SignedDocument.TryRead(stored.Document.Memory, out var document)
            ? ListBody.Parser.ParseFrom(document.Body.Span)
            : new();
        var published = (await MusterLookup.ListAsync(client.Node, new(), cancellationToken)).Select(it => it.Record).Where(record => !MusterRules.NeedsApproval(record));
        var body = Resolve(name, text, applied, published.ToLookup(record => record.Api));
        body.Version = ListFormat.VersionFor(client.Node.Horde);
        body.Horde = client.Node.Horde;
        // The preview shows a list's errors.
        _ = await ConfinedServices.MarkAsync(client, body, KhanList.Read(text), cancellationToken);
        return body;
    }

    internal static ListBody Resolve(string name, string text, ListBody applied, ILookup<string, MusterRecord> published)
    {
        var (list, body) = (KhanList.Read(text), new ListBody { Version = ListFormat.Version, Name = name, Source = text, Templates = { applied.Templates } });
        var images = KhanList.Read(applied.Source).Services.Join(applied.Artifacts, InstanceOf, it => it.Instance, ValueTuple.Create).ToLookup(it => it.Item1.Program.Image, it => it.Item2);
        var errors = list.Errors.ToList();
        body.Folders.Add(applied.Folders);
        foreach (var service in list.Services)
        {
            var image = service.Program.Image ?? "";
            var hasFolders = service.Program.Folders.All(folder => applied.Folders.ContainsKey(folder.Source));
            if (!hasFolders || !service.Program.TemplateSources.All(applied.Templates.ContainsKey) || (image.Length > 0 && !images.Contains(image)))
                errors.Add(ListSurroundings.ErrorAt(service, "The dashboard knows only the folders, templates and images of the applied list.", "Download the list, and run 'crux plan'."));
            else if (image.Length > 0)
                body.Artifacts.Add(new ListArtifact(images[image].First()) { Instance = InstanceOf(service) });
            else if (service.Program.IsInstalled)
                continue;
            else if (published[service.Name].Where(it => service.Instance is null || it.Instance == InstanceOf(service)).MaxBy(it => InstanceName.Parse(it.Instance)) is { } record)
                body.Artifacts.Add(ListFormat.ArtifactOf(record));
            else
                errors.Add(ListSurroundings.ErrorAt(service, $"Nothing is published as '{service.Instance?.ToString() ?? service.Name}'.", "Run 'crux publish', or see the page Files."));
        }
        return errors.Count == 0 ? body : throw new Failure(ExitCode.Usage, string.Join("\n\n", errors.Select(error => error.Render($"{name}.khan", text))));
    }

    private static string InstanceOf(Service service) => service.Instance?.ToString() ?? $"{service.Name}_0";
}
