using Crux.Compose;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Linux;

namespace Crux.Operations.Lists;

/// <summary>A Compose project as a list that has passed the checks of <c>crux khan check</c>.</summary>
internal sealed class ProjectList
{
    private readonly IProjectFiles _files;
    private readonly Dictionary<string, List<string>> _imageVolumes = [];
    private readonly Session _session;
    private readonly ComposeOptions _options;
    private readonly string _path;

    /// <exception cref="Failure">The project has errors, which have been shown.</exception>
    public ProjectList(Session session, ComposeOptions options)
    {
        _session = session;
        _files = FilesOf(session);
        _options = options;
        var project = ComposeProject.Load(options, _files);
        _path = project.File;
        MissingVariables = MissingVariable.FindAll(project);
        Variables = project.Variables;
        Translation = Translation.Of(project, _files);
        ProjectReport.Demand(session, Translation);
        File = FileOf(Translation);
        File.Demand(session, File.Errors);
    }

    public Translation Translation { get; private set; }

    public IReadOnlyList<MissingVariable> MissingVariables { get; }

    public OuterVariables Variables { get; }

    public ListFile File { get; private set; }

    public ProjectRecord Record => ProjectRecord.Find(Translation.Text)!;

    /// <summary>Reads a project that has a name. Its services need not be translatable.</summary>
    public static ComposeProject Identify(Session session, ComposeOptions options)
    {
        var project = ComposeProject.Load(options, FilesOf(session));
        if (project.Name.Length == 0)
            ProjectReport.Demand(session, new("", "", project.Messages));
        return project;
    }

    /// <summary>The name that its list would have without <c>COMPOSE_FILE</c>.</summary>
    public static string? FindPlainName(Session session, ComposeOptions options) =>
        ComposeProject.Load(options with { AddsOverride = false }, FilesOf(session)) is { Name.Length: > 0 } project
            ? Translation.ListNameOf(project)
            : null;

    /// <summary>Leaves out what this release adds to a service's lines, where only that would replace its instances.</summary>
    /// <param name="resolved">With this translation's text.</param>
    public void HoldUnchanged(ListBody resolved, StoredList stored)
    {
        var mayHold = ProjectRecord.Find(stored.Body.Source)?.Held;
        var candidates = Translation.Revisions.Keys.Where(api => mayHold?.Contains(api) != false).ToList();
        if (candidates.Count == 0)
            return;
        var trial = new ListBody(resolved) { Source = Translate(candidates).Text, Version = stored.Body.Version };
        // With --only, the other services have no artifacts of their own.
        trial.Artifacts.AddRange(stored.Body.Artifacts);
        trial.Confined.Clear();
        trial.Confined.AddRange(stored.Body.Confined);
        var held = candidates.FindAll(Confinement.FindUnchanged(trial, stored.Body, [.. stored.Running]).Contains);
        if (held.Count == 0)
            return;
        Translation = Translate(held);
        File = FileOf(Translation);
        foreach (var api in held)
            _session.Warn(
                $"{api} runs on as it was applied. With the next change of its settings or its image, {string.Join(", and ", Translation.Revisions[api])}."
            );
    }

    /// <summary>Once its images are resolved: adds the volumes that they declare.</summary>
    public void KeepImageVolumes(ListBody resolved, KhanList? applied, bool maySwitch)
    {
        var declared = resolved.Artifacts.ToDictionary(it => InstanceName.Parse(it.Instance).Api, it => it.Volumes);

        // A statement of the top-level 'x-crux' names its own volumes.
        var translated = File.List.Services.Where(it => Translation.Origins[it.Line - 1].Service.Length > 0);
        foreach (
            var service in translated.Where(service => !service.Program.IsJob && declared.ContainsKey(service.Name))
        )
        {
            var paths = declared[service.Name].ToList();
            // What a service has, it keeps, even if its new image declares less.
            if (
                applied?.Services.FirstOrDefault(it => it.Name == service.Name) is { } earlier
                && !(maySwitch && earlier.Program.Image != service.Program.Image)
            )
            {
                paths.AddRange(VolumeChanges.AnonymousPathsOf(earlier, Translation.Origins[service.Line - 1].Service));
            }
            if (service.Program.FindUncovered(paths.Distinct()).ToList() is [_, ..] uncovered)
                _imageVolumes[service.Name] = uncovered;
        }
        if (_imageVolumes.Count == 0)
            return;
        Translation = Translate(held: []);
        ProjectReport.Demand(_session, Translation);
        File = FileOf(Translation);
    }

    private Translation Translate(IReadOnlyCollection<string> held)
    {
        var options = _options with { Stored = _options.Stored is { } stored ? stored with { Held = held } : null };
        return Translation.Of(ComposeProject.Load(options, _files), _files, _imageVolumes);
    }

    private static IProjectFiles FilesOf(Session session) =>
        session.Caller.IsRemote ? new SentFiles(session.Caller) : new DiskFiles(Libc.OwnersOf);

    private ListFile FileOf(Translation translation) =>
        new(_path, translation.Name, translation.Text)
        {
            Refuse = errors =>
                ProjectReport.Demand(
                    _session,
                    translation,
                    "list",
                    errors.Select(error => (error.Line, $"{error.Message} {error.Suggestion}"))
                ),
        };
}
