using Crux.Compose;
using Crux.Intent;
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

    /// <exception cref="Failure">The project has errors, which have been shown.</exception>
    public ProjectList(Session session, ComposeOptions options)
    {
        _session = session;
        _files = FilesOf(session);
        _options = options;
        var project = ComposeProject.Load(options, _files);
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

    /// <summary>The name of a project's list. Its services need not be translatable.</summary>
    public static string NameOf(Session session, ComposeOptions options)
    {
        var project = ComposeProject.Load(options, FilesOf(session));
        if (project.Name.Length == 0)
            ProjectReport.Demand(session, new("", "", project.Messages));
        return Translation.ListNameOf(project);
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
        Translation = Translation.Of(ComposeProject.Load(_options, _files), _files, imageVolumes: _imageVolumes);
        ProjectReport.Demand(_session, Translation);
        File = FileOf(Translation);
    }

    private static IProjectFiles FilesOf(Session session) =>
        session.Caller.IsRemote ? new SentFiles(session.Caller) : new DiskFiles(Libc.OwnersOf);

    private ListFile FileOf(Translation translation) =>
        new(_options.Files[0], translation.Name, translation.Text)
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
