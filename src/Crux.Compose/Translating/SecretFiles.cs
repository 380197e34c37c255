using System.Text;

namespace Crux.Compose.Translating;

/// <summary>Judges which files are likely to hold a secret. No file is left to the role <c>view</c> on this ground.</summary>
internal sealed class SecretFiles(ComposeProject project, IProjectFiles files)
{
    /// <summary>A shorter value would be found in any file.</summary>
    private const int MinSecretLength = 4;

    /// <summary>Of a longer file only the start is searched.</summary>
    private const int MaxSearchedBytes = 16 << 20;

    private static readonly string[] NameParts = ["env", "key", "htpasswd", "p12", "pfx", "jks", "keystore", "keytab"];

    private readonly Dictionary<string, (bool HasEvidence, bool HasWords)> _known = [];

    /// <summary>A guess.</summary>
    public bool HoldsSecret(string path, string text) =>
        text.Length > 0 && (HasEvidence(path, text) || SecretText.HasWords(text));

    /// <summary>The same for a file. Words count only in a small one.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public bool HoldsSecret(string path) => Examine(path) is { HasEvidence: true } or { HasWords: true };

    /// <summary>Whether it must not be in an archive. Words such as 'password' are not enough, because every program has them.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public bool IsConfidential(string path) => IsPrivate(path) || Examine(path).HasEvidence;

    /// <summary>Whether not all users may read it, by its own mode or by that of a folder between it and the project's.</summary>
    public bool IsPrivate(string path) =>
        (files.Find(path) is { } entry && !Permissions.IsPublic(entry))
        || (
            Path.GetDirectoryName(path) is { } above && ProjectPaths.IsWithin(above, project.Folder) && IsPrivate(above)
        );

    /// <summary>The key of the secret that a file becomes.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public string KeyOf(string path, string name) => HoldsSecret(path) ? name : FileLines.ShippedKey(name);

    private (bool HasEvidence, bool HasWords) Examine(string path)
    {
        if (_known.TryGetValue(path, out var known))
            return known;
        var bytes = files.Read(path, MaxSearchedBytes);
        var text = Encoding.UTF8.GetString(bytes);
        var hasWords = bytes.Length <= Statement.MaxSecretBytes && SecretText.HasWords(text);
        return _known[path] = (text.Length > 0 && HasEvidence(path, text), hasWords);
    }

    private bool HasEvidence(string path, string text) =>
        Path.GetFileName(path).Split('.').Any(NameParts.Contains)
        || text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
        || project.SecretValues.Any(value =>
            value.Length >= MinSecretLength && text.Contains(value, StringComparison.Ordinal)
        );
}
