using System.Text;

namespace Crux.Compose.Tests;

/// <summary>A project in <c>/srv/shop</c>. A name that ends with a slash is an empty folder.</summary>
internal sealed class MemoryFiles : IProjectFiles
{
    public const string Folder = "/srv/shop";

    private readonly Dictionary<string, byte[]> _files = [];

    public MemoryFiles(string compose, params (string Name, string Text)[] others)
    {
        foreach (var (name, text) in others.Append(("compose.yaml", compose)))
            Write(name, Encoding.UTF8.GetBytes(text));
    }

    public static Translation Translate(string compose, params (string Name, string Text)[] others) =>
        new MemoryFiles(compose, others).Translate();

    /// <summary>A project with the one service <c>web</c>, which has an image and these lines from line 4 on.</summary>
    public static Translation TranslateWeb(string lines, params (string Name, string Text)[] others) =>
        Translate(
            $"services:\n  web:\n    image: web\n    {lines.Replace("\n", "\n    ", StringComparison.Ordinal)}\n",
            others
        );

    public void Write(string name, byte[] bytes) => _files[Path.GetFullPath(name, Folder)] = bytes;

    public Translation Translate() => TranslateWithout();

    public Translation TranslateWithout(params string[] skipped) =>
        Translation.Of(ComposeProject.Load(new([$"{Folder}/compose.yaml"]) { Skipped = skipped }, this), this);

    /// <summary>The names of the files and folders that only their owner may read.</summary>
    public HashSet<string> Private { get; } = [];

    public FileEntry? Find(string path) =>
        Private.Contains(Path.GetRelativePath(Folder, path))
            ? FindEntry(path)! with
            {
                Mode = UnixFileMode.UserRead,
            }
            : FindEntry(path);

    private FileEntry? FindEntry(string path) =>
        _files.TryGetValue(path, out var bytes) ? new(false, false, bytes.Length)
        : _files.Keys.Any(other => other.StartsWith($"{path}/", StringComparison.Ordinal)) ? new(true, false, 0)
        : null;

    public IReadOnlyList<string> List(string folder, int atMost) =>
        [
            .. _files
                .Keys.Where(path => path.StartsWith($"{folder}/", StringComparison.Ordinal) && path != $"{folder}/")
                .Select(path => $"{folder}/{path[(folder.Length + 1)..].Split('/')[0]}")
                .Distinct()
                .Take(atMost),
        ];

    public byte[] Read(string path, int atMost) =>
        _files.TryGetValue(path, out var bytes)
            ? [.. bytes.Take(atMost)]
            : throw new IOException("There is no such file.");
}
