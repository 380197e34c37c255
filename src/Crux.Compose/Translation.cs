using Crux.Compose.Translating;

namespace Crux.Compose;

/// <summary>The khan list for a Compose project.</summary>
/// <param name="Name">Of the list.</param>
/// <param name="Text">Empty if there is an error.</param>
/// <param name="Messages">By file and line.</param>
public sealed record Translation(string Name, string Text, IReadOnlyList<Message> Messages)
{
    /// <summary>Whether the project was refused.</summary>
    public bool HasErrors => Messages.Any(message => message.Kind == MessageKind.Error);

    /// <summary>What the list reads as <c>${secret.KEY}</c>.</summary>
    public IReadOnlyList<ServiceSecret> Secrets { get; init; } = [];

    /// <summary>The images that the list names and that are yet to be built.</summary>
    public IReadOnlyList<ImageBuild> Builds { get; init; } = [];

    /// <summary>For each line of <see cref="Text"/>: where it comes from, and the name of its service in the Compose file.</summary>
    public IReadOnlyList<(Place Place, string Service)> Origins { get; init; } = [];

    /// <summary>By api: what its lines say that release 0.4 did not, as clauses. That would replace a service whose file has not changed.</summary>
    public IReadOnlyDictionary<string, List<string>> Revisions { get; init; } = new Dictionary<string, List<string>>();

    /// <summary>Translates a project, once. Never throws for bad files.</summary>
    /// <param name="imageVolumes">By api: the paths that the image declares with <c>VOLUME</c>, and at which the project mounts nothing.</param>
    public static Translation Of(
        ComposeProject project,
        IProjectFiles files,
        IReadOnlyDictionary<string, List<string>>? imageVolumes = null
    ) => new ProjectTranslator(project, files, imageVolumes).Translate();

    /// <summary>The name of a project's list.</summary>
    public static string ListNameOf(ComposeProject project) => Names.OfProject(project.Name);
}
