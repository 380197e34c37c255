using System.Text;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>The static configuration of a Traefik service, by keys such as <c>entrypoints.web.address</c>.</summary>
/// <remarks>As in Traefik, only the first of these counts: its file, its flags, its environment.</remarks>
internal sealed class TraefikSettings
{
    private static readonly string[] UsualFiles =
    [
        .. from start in (string[])["/etc/traefik/traefik", "/traefik"]
        from extension in (string[])["toml", "yaml", "yml"]
        select $"{start}.{extension}",
    ];

    private readonly Dictionary<string, Node> _values = NewMap();
    private readonly ComposeProject _project;
    private readonly IProjectFiles _files;

    public TraefikSettings(Node service, ComposeProject project, IProjectFiles files)
    {
        _project = project;
        _files = files;
        var flags = FlagsOf(service);
        var variables = VariablesOf(service);
        var ofFile = ReadFile(service, flags.GetValueOrDefault("configfile")?.Text, hasFlags: flags.Count > 0);
        _values = ofFile ?? (flags.Count > 0 ? flags : variables);

        // Whoever wrote a guard meant it, even in a place that Traefik does not read.
        foreach (var (key, value) in flags.Concat(variables).Where(it => IsGuard(it.Key)).ToList())
            _values.TryAdd(key, value);
    }

    /// <summary>The entry of a file that has, or may have, the settings, and that can't be read here; null if there is none.</summary>
    public Node? UnreadFile { get; private set; }

    /// <summary>The entry of a folder that can't be read here, and that would matter only if it overruled the flags.</summary>
    public Node? UnreadFolder { get; private set; }

    /// <summary>Whether the project does not show them, as for an image that has its own.</summary>
    public bool AreUnknown => _values.Count == 0;

    public Node? this[string key] => _values.GetValueOrDefault(key);

    /// <summary>Whether a section is turned on, by itself or by one of its settings.</summary>
    public bool Has(string section) => this[section] is { } own ? !IsFalse(own) : NamesBelow(section).Any();

    /// <summary>The parts of the keys that follow this one, in lower case.</summary>
    public IEnumerable<string> NamesBelow(string section) =>
        _values
            .Keys.Where(key => key.StartsWith($"{section}.", StringComparison.OrdinalIgnoreCase))
            .Select(key => key[(section.Length + 1)..].Split('.')[0].ToLowerInvariant())
            .Distinct();

    /// <summary>As Go reads a flag.</summary>
    public static bool IsTrue(Node? value) => value?.Text?.ToLowerInvariant() is "true" or "t" or "1";

    private static bool IsFalse(Node value) => value.Text?.ToLowerInvariant() is "false" or "f" or "0";

    private static Dictionary<string, Node> NewMap() => new(StringComparer.OrdinalIgnoreCase);

    private static bool IsGuard(string key) =>
        key.ToLowerInvariant().Split('.')
            is ["entrypoints", _, "http", "middlewares"]
                or ["entrypoints", _, "http", "tls", "options"];

    private static Dictionary<string, Node> FlagsOf(Node service)
    {
        var flags = NewMap();
        var words = service["command"]?.Items ?? [];
        foreach (var (index, word) in words.Index().Where(it => it.Item.Text is ['-', ..]))
        {
            var parts = word.Text!.TrimStart('-').Split('=', 2);
            var next = words.ElementAtOrDefault(index + 1) is { Text: [not '-', ..] } value ? value : word.With("true");
            flags[parts[0]] = parts is [_, var text] ? word.With(text) : next;
        }
        return flags;
    }

    private static Dictionary<string, Node> VariablesOf(Node service)
    {
        var variables = NewMap();
        foreach (var (name, value) in service["environment"]?.Fields ?? [])
        {
            if (name.Split('_', 2) is ["TRAEFIK", var rest] && value.Text is not null)
                variables[rest.Replace('_', '.')] = value;
        }
        return variables;
    }

    private static void Flatten(Node node, string path, Dictionary<string, Node> values)
    {
        if (node.Fields is { Count: > 0 } fields)
        {
            foreach (var (key, value) in fields)
                Flatten(value, path.Length == 0 ? key : $"{path}.{key}", values);
            return;
        }
        // An empty section is turned on.
        values[path] = node.With(
            node.Items is { } items ? string.Join(',', items.Select(item => item.Text)) : node.Text ?? "true"
        );
    }

    // Null if it has none that can be read.
    private Dictionary<string, Node>? ReadFile(Node service, string? named, bool hasFlags)
    {
        string[] first = named is null ? [] : [$"/{named.TrimStart('.', '/')}"];
        // It also looks in its home and its working directory, wherever those are.
        var others = (service["volumes"]?.Items ?? [])
            .Select(TargetOf)
            .Where(path => UsualFiles.Contains($"/{Path.GetFileName(path)}"));
        foreach (var target in first.Concat(UsualFiles).Concat(others))
        {
            if (FindConfig(service, target) is var (grant, config))
                return Parse(grant, target, config["content"]?.Text ?? TryRead(config["file"]?.Text));
            if (FindMount(service, target) is not { } mount)
                continue;
            var source = mount["type"]?.Text == "bind" ? mount["source"]?.Text : null;
            var rest = target[TargetOf(mount).Length..];
            if (rest.Length == 0 || (source is not null && _files.Find(source + rest) is not null))
                return Parse(mount, target, TryRead(source is null ? null : source + rest));
            if (source is not null && _files.Find(source) is not null)
                continue;
            if (hasFlags && named is null)
                UnreadFolder = mount;
            else
                UnreadFile = mount;
        }
        return null;
    }

    private static string TargetOf(Node mount) => mount["target"]?.Text?.TrimEnd('/') ?? "";

    private static Node? FindMount(Node service, string path) =>
        service["volumes"]
            ?.Items?.Where(mount => TargetOf(mount).Length > 0)
            .Where(mount => $"{path}/".StartsWith($"{TargetOf(mount)}/", StringComparison.Ordinal))
            .MaxBy(mount => TargetOf(mount).Length);

    private (Node Grant, Node Config)? FindConfig(Node service, string path) =>
        service["configs"]?.Items?.Find(it => $"/{(it["target"] ?? it["source"])?.Text?.TrimStart('/')}" == path)
            is { } grant
            ? (grant, _project.Root["configs"]?[grant["source"]?.Text ?? ""] ?? grant.Map())
            : null;

    private string? TryRead(string? path)
    {
        try
        {
            return path is not null && _files.Find(path) is { IsFolder: false, SizeBytes: <= Budget.MaxFileBytes }
                ? Encoding.UTF8.GetString(_files.Read(path, Budget.MaxFileBytes))
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private Dictionary<string, Node>? Parse(Node entry, string target, string? text)
    {
        UnreadFile = entry;
        if (text is null || Path.GetExtension(target) is not (".yaml" or ".yml"))
            return null;
        var values = NewMap();
        try
        {
            foreach (var document in new YamlReader(text, entry.Place.File, new Budget()).Read())
                Flatten(document, "", values);
        }
        catch (ComposeException)
        {
            return null;
        }
        UnreadFile = null;
        // Messages point at the entry, because the text need not be a file of its own.
        return new(values.Select(it => KeyValuePair.Create(it.Key, entry.With(it.Value.Text!))), values.Comparer);
    }
}
