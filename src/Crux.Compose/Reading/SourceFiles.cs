using System.Text;

namespace Crux.Compose.Reading;

/// <summary>Reads the Compose files and the files of variables of one project.</summary>
internal sealed class SourceFiles(IProjectFiles files, MessageLog log, Budget budget)
{
    private readonly Dictionary<string, List<Node>> _peeked = [];

    /// <summary>The values in files of variables that look like secrets.</summary>
    public HashSet<string> SecretValues { get; } = [];

    public bool Exists(string path) => files.Find(path) is { IsFolder: false };

    /// <param name="at">What names the file.</param>
    public List<Node> ReadYaml(string path, Place at) =>
        _peeked.Remove(path, out var documents) ? documents : new YamlReader(ReadText(path, at), path, budget).Read();

    /// <summary>Reads a file ahead. The next <see cref="ReadYaml"/> gets the same trees, so the caller must not change them.</summary>
    public List<Node> PeekYaml(string path, Place at) => _peeked[path] = ReadYaml(path, at);

    /// <summary>Adds a file's variables to <paramref name="values"/>.</summary>
    /// <param name="isRaw">Quotes and variables have no meaning.</param>
    public void ReadVariables(
        string path,
        Place at,
        Func<string, Node?> outer,
        OrderedDictionary<string, Node> values,
        bool isRaw = false
    )
    {
        var text = ReadText(path, at);
        if (isRaw)
            budget.Spend(at, text.AsSpan().Count('\n'), 0);
        var entries = isRaw
            ? RawEntries(text, path)
            : new EnvReader(text, path, name => outer(name) ?? values.GetValueOrDefault(name), log, budget).Read();
        foreach (var (key, value) in entries)
            values[key] = value with { IsFromOutside = true };
        SecretValues.UnionWith(
            entries.Where(entry => entry.Value.Secret is not null).Select(entry => entry.Value.Text!)
        );
    }

    private static List<(string Key, Node Value)> RawEntries(string text, string path) =>
        [
            .. text.Split('\n')
                .Index()
                .Select(line =>
                    (Parts: line.Item.TrimStart().TrimEnd('\r').Split('=', 2), Place: new Place(path, line.Index + 1))
                )
                .Where(line => line.Parts is [[not '#', ..], _])
                .Select(line =>
                    (
                        line.Parts[0],
                        new Node(line.Place)
                        {
                            Text = line.Parts[1],
                            Secret = SecretWords.IsSecret(line.Parts[0], line.Parts[1]) ? line.Parts[0] : null,
                        }
                    )
                ),
        ];

    private string ReadText(string path, Place at)
    {
        budget.SpendFile(at);
        try
        {
            var bytes = files.Read(path, Budget.MaxFileBytes + 1);
            if (bytes.Length > Budget.MaxFileBytes)
                throw new ComposeException(
                    new(path, 1),
                    "too large",
                    $"The file is larger than {Budget.MaxFileBytes >> 20} MiB. Split it."
                );
            budget.Spend(at, 0, bytes.Length);
            using var reader = new StreamReader(
                new MemoryStream(bytes),
                new UTF8Encoding(false, throwOnInvalidBytes: true)
            );
            var text = reader.ReadToEnd();
            return text.Contains('\0', StringComparison.Ordinal) ? throw new DecoderFallbackException() : text;
        }
        catch (DecoderFallbackException)
        {
            throw new ComposeException(
                new(path, 1),
                "encoding",
                "The file is neither UTF-8 nor UTF-16 with a byte order mark. Save it as UTF-8."
            );
        }
        catch (IOException problem)
        {
            throw new ComposeException(at, "missing file", $"{path} can't be read. {problem.Message}");
        }
    }
}
