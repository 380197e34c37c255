using Crux.Cli.Placement;
using Crux.Compose;

namespace Crux.Cli.Compose;

/// <summary>A Compose project as a list that has passed the checks of <c>crux khan check</c>.</summary>
internal sealed class ProjectList
{
    private readonly DiskFiles _files = new();
    private readonly CommandRun _run;
    private readonly ComposeOptions _options;

    /// <exception cref="Failure">The project has errors, which have been shown.</exception>
    public ProjectList(CommandRun run, ComposeOptions options)
    {
        _run = run;
        _options = options;
        Translation = Translation.Of(ComposeProject.Load(options, _files), _files);
        ProjectReport.Demand(run, Translation);
        File = FileOf(Translation);
        File.Demand(run, File.Errors);
    }

    public Translation Translation { get; }

    public ListFile File { get; }

    /// <summary>The name of a project's list. Its services need not be translatable.</summary>
    public static string NameOf(CommandRun run, ComposeOptions options)
    {
        var project = ComposeProject.Load(options, new DiskFiles());
        if (project.Name.Length == 0)
            ProjectReport.Demand(run, new("", "", project.Messages));
        return Translation.ListNameOf(project);
    }

    /// <summary>The text with placeholders for these secrets, because proctor previews no list that reads a secret which is not set.</summary>
    public string TextWithout(IReadOnlyCollection<ServiceSecret> secrets)
    {
        if (secrets.Count == 0)
            return Translation.Text;
        var translation = Translation.Of(ComposeProject.Load(_options, _files), _files, (api, key) => secrets.Any(it => (it.Api, it.Key) == (api, key)));
        ProjectReport.Demand(_run, translation);
        return translation.Text;
    }

    private ListFile FileOf(Translation translation) => new(_options.Files[0], translation.Name, translation.Text)
    {
        Refuse = errors => ProjectReport.Demand(_run, translation, "list", errors.Select(error => (error.Line, $"{error.Message} {error.Suggestion}"))),
        CheckImageVolumes = WarnOfImageVolumes,
    };

    // Compose gives each such path an anonymous volume, and Crux gives it none.
    private void WarnOfImageVolumes(Khan.Model.Service service, IEnumerable<string> declared)
    {
        foreach (var path in service.Program.IsJob ? [] : VolumeChanges.FindUnkept(service.Program, declared))
            _run.Warn($"The image of {service.Name} keeps data in {path}, which is discarded at each start. To keep it, add that path to 'volumes'.");
    }
}
