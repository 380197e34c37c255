using System.Text.Json.Nodes;
using Crux.Compose.Reading;

namespace Crux.Compose;

/// <summary>A project as Compose understands it: merged, with its variables filled in, and in the long forms.</summary>
public sealed class ComposeProject
{
    internal ComposeProject(
        string name,
        string file,
        Node root,
        MessageLog log,
        IReadOnlyCollection<string> secretValues
    )
    {
        Name = name;
        File = file;
        Root = root;
        Log = log;
        SecretValues = secretValues;
    }

    /// <summary>The project's name.</summary>
    public string Name { get; }

    /// <summary>The absolute path of its first file.</summary>
    public string File { get; }

    /// <summary>What was found while reading.</summary>
    public IReadOnlyList<Message> Messages => Log.All;

    public OuterVariables Variables { get; internal init; } = new();

    /// <summary>Whether <c>COMPOSE_FILE</c> has chosen its files.</summary>
    public bool IsChosenByVariable => Variables.WasRead(ComposeVariables.Files);

    internal string Folder => Path.GetDirectoryName(File)!;

    internal Node Root { get; }

    internal MessageLog Log { get; }

    /// <summary>The values of its variables that look like secrets.</summary>
    internal IReadOnlyCollection<string> SecretValues { get; }

    /// <summary>See <see cref="ComposeOptions.Stored"/>.</summary>
    internal StoredData? Stored { get; init; }

    /// <summary>The services that are skipped, or whose profiles are off.</summary>
    internal IReadOnlyDictionary<string, Node> LeftOut { get; init; } = new Dictionary<string, Node>();

    /// <summary>By service, an optional <c>env_file</c> that does not exist.</summary>
    internal IReadOnlyDictionary<string, Node> MissingFiles { get; init; } = new Dictionary<string, Node>();

    /// <summary>Reads a project. Never throws for bad files.</summary>
    public static ComposeProject Load(ComposeOptions options, IProjectFiles files) =>
        new ProjectLoader(options, files).Load();

    /// <summary>The whole tree, secrets included. Each value is a string.</summary>
    public JsonNode ToJson() => Root.ToJson()!;
}
