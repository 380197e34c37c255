namespace Crux.Ingress.Policies;

/// <summary>The users of an htpasswd file. Immutable.</summary>
internal sealed class PasswordFile
{
    private readonly Dictionary<string, string> _hashes = [];

    public PasswordFile(string text)
    {
        foreach (var (index, line) in text.TrimStart('\uFEFF').ReplaceLineEndings("\n").Split('\n').Index())
        {
            // A third field is a comment.
            var fields = line.Split(':', StringSplitOptions.TrimEntries);
            if (fields is [""] or [['#', ..], ..])
                continue;
            if (fields is [[_, ..] user, var hash, ..] && PasswordHashes.IsKnown(hash))
                _hashes.TryAdd(user, hash);
            else
                FirstBadLine ??= index + 1;
        }
    }

    /// <summary>By user.</summary>
    public IReadOnlyDictionary<string, string> Hashes => _hashes;

    /// <summary>The number of the first line that lets nobody in; null if there is none.</summary>
    public int? FirstBadLine { get; }
}
