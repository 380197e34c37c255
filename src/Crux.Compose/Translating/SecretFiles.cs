using System.Text;
using System.Text.RegularExpressions;

namespace Crux.Compose.Translating;

/// <summary>Guesses whether a file holds a secret.</summary>
internal sealed class SecretFiles(ComposeProject project, IProjectFiles files)
{
    /// <summary>A shorter value would be found in any file.</summary>
    private const int MinSecretLength = 4;

    /// <summary>Of a longer file only the start is searched.</summary>
    private const int MaxSearchedBytes = 16 << 20;

    private static readonly string[] NameParts = ["env", "key", "htpasswd", "p12", "pfx", "jks", "keystore", "keytab"];
    private static readonly Regex Confidential = new(
        @"PRIVATE KEY-----|(passw(or)?d|secret|token|requirepass|api_?key)\w*[""']?[ \t]*[:=>'""][ \t""']*[^\s""'$<{]|requirepass \S|://[^/\s:@]*:[^\s@$]+@",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking
    );
    private static readonly Regex Library = new(@"\.(m?js|css|map)$|lock\.(json|yaml)$");

    private readonly Dictionary<string, bool> _known = [];

    public bool HoldsSecret(string path, string text) =>
        text.Length > 0 && (HasEvidence(path, text) || Confidential.IsMatch(text));

    /// <exception cref="IOException">It can't be read.</exception>
    public bool HoldsSecret(string path)
    {
        if (_known.TryGetValue(path, out var known))
            return known;
        var bytes = files.Read(path, MaxSearchedBytes);
        var text = Encoding.UTF8.GetString(bytes);
        // Every large program has words such as 'password'.
        var isProgram = bytes.Length > Statement.MaxSecretBytes && (Library.IsMatch(path) || bytes.Contains((byte)0));
        return _known[path] = isProgram ? HasEvidence(path, text) : HoldsSecret(path, text);
    }

    private bool HasEvidence(string path, string text) =>
        Path.GetFileName(path).Split('.').Any(NameParts.Contains)
        || text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
        || project.SecretValues.Any(value =>
            value.Length >= MinSecretLength && text.Contains(value, StringComparison.Ordinal)
        );
}
