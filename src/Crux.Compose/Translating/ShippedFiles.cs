using System.Text;
using System.Text.RegularExpressions;
using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Decides whether a file or a folder beside the Compose file is configuration, and then ships it with the list.</summary>
/// <remarks>The role <c>view</c> can read a list with its files. So a file that seems to hold a secret is shipped as one.</remarks>
internal sealed class ShippedFiles(ComposeProject project, IProjectFiles files)
{
    /// <summary>A service's files may take 320 KiB together, and a list's 511 KiB. What exceeds one of these is mounted.</summary>
    private const int MaxBytes = 256 << 10,
        MaxListBytes = 300 << 10,
        MaxEntries = 1_000,
        MaxSingleFiles = 16;

    /// <summary>A shorter value would be found in any file.</summary>
    private const int MinSecretLength = 4;

    private static readonly Regex FileName = new(@"^\.env|file$|(?<!^)\.(?!d$)[A-Za-z][A-Za-z0-9]{0,9}$");
    private static readonly Regex DataFile = new(@"\.(db|sqlite3?|log|rdb|dat)$|acme\.json$");
    private static readonly Regex ConfigurationPlace = new(
        @"^/(etc|docker-entrypoint[^/]*|usr/local/etc|usr/share/nginx)(/|$)|\.d$|/provisioning(/|$)"
    );
    private static readonly Regex Confidential = new(
        @"PRIVATE KEY-----|(passw(or)?d|secret|token|requirepass|api_?key)\w*[""']?[ \t]*[:=>'""][ \t""']*[^\s""'$<{]|requirepass \S|://[^/\s:@]*:[^\s@$]+@",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking
    );

    private long _bytesLeft = MaxListBytes;

    /// <summary>What the entry's <c>x-crux</c> asks for; null if it has none.</summary>
    public static string? ChoiceOf(VolumeUse use) =>
        use.At["x-crux"]?.Text is "volume" or "files" or "mount" or "shared" or "snapshot" or "no-snapshot"
            ? use.At["x-crux"]!.Text
            : null;

    /// <summary>Null for bytes that are not UTF-8 text.</summary>
    public static string? TextOf(byte[] bytes) =>
        System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.Contains((byte)0) ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Whether the source is an empty folder, or is missing and not named like a file or like configuration.</summary>
    public bool IsEmptyFolder(VolumeUse use)
    {
        if (files.Find(use.Source) is not { } entry)
            return !(FileName.IsMatch(Path.GetFileName(use.Source)) && FileName.IsMatch(Path.GetFileName(use.Target)))
                && !use.Target.EndsWith(".d", StringComparison.Ordinal);
        try
        {
            return entry.IsFolder
                && files
                    .List(use.Source, atMost: 3)
                    .All(path => Path.GetFileName(path) is ".gitkeep" or ".gitignore" or ".keep");
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Adds the lines that ship it. Returns why it can't be shipped; null if it is.</summary>
    public string? TryShip(VolumeUse use)
    {
        if (use.At["x-crux"] is { } choice && ChoiceOf(use) is null)
            throw choice.Wrong("x-crux", "volume, files, mount, shared, snapshot or no-snapshot");
        if (files.Find(use.Source) is not { } entry)
            return "does not exist here";
        if (ChoiceOf(use) is not (null or "volume" or "files"))
            return $"has 'x-crux: {ChoiceOf(use)}'";
        var isReadOnly = use.IsReadOnly || ChoiceOf(use) == "files";
        var isData = entry.IsFolder
            ? !ConfigurationPlace.IsMatch(use.Target)
            : entry.SizeBytes == 0 || DataFile.IsMatch(use.Source);
        if (isData && !isReadOnly)
            return "may be data that the program changes (add :ro to ship it with the list)";
        try
        {
            var problem = entry.IsFolder ? ShipFolder(use) : ShipFile(use.Service, use.At, use.Source, use.Target);
            if (problem is null && !use.IsReadOnly)
                use.Service.Note(
                    use.At,
                    "bind as files",
                    $"{use.Relative} is taken for configuration: it is shipped with the list, and is read-only."
                );
            return problem;
        }
        catch (IOException)
        {
            return "can't be read here";
        }
    }

    /// <summary>The same for one file.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    /// <param name="access">The end of its line, with its mode and its owner; empty for the file's own.</param>
    public string? ShipFile(Statement statement, Node at, string source, string target, string access = "")
    {
        var bytes = files.Read(source, MaxBytes + 1);
        if (bytes.Length > Math.Min(MaxBytes, _bytesLeft) || TextOf(bytes) is not { } text)
            return "is too large for a list, or is not text";
        var isSecret = HoldsSecret(source, text);
        if (isSecret && bytes.Length > Statement.MaxSecretBytes)
            return "seems to hold a secret, and is too large for one";
        _bytesLeft -= bytes.Length;
        if (access.Length == 0 && files.Find(source) is { } entry)
            access = Permissions.AccessText(entry);
        var content =
            isSecret ? $"= {statement.AddSecret(at, Path.GetFileName(target), text)}"
            : PathInList(source) is { } path ? $"from {KhanText.Quote(path)} verbatim"
            : $"= {KhanText.Quote(text)}";
        statement.Add(
            at,
            $"file {KhanText.Quote(target)} {content}{access}",
            isSecret ? $"{Path.GetRelativePath(project.Folder, source)} seems to hold a secret" : ""
        );
        return null;
    }

    private string? ShipFolder(VolumeUse use)
    {
        var (found, open, size, count) = (
            new SortedDictionary<string, byte[]>(StringComparer.Ordinal),
            new Stack<string>([use.Source]),
            0L,
            0
        );
        List<string> emptyFolders = [];
        while (open.TryPop(out var folder))
        {
            var paths = files.List(folder, MaxEntries + 1);
            if (paths.Count == 0 && folder != use.Source)
                emptyFolders.Add(folder);
            foreach (var path in paths)
            {
                // .NET has put U+FFFD in place of the bytes, so the path leads to no file or to another.
                if (Path.GetFileName(path).Contains('\uFFFD', StringComparison.Ordinal))
                    return "has a name in it that is not valid UTF-8";
                if (files.Find(path) is not { IsLink: false } entry)
                    return "has a symbolic link in it";
                if (++count > MaxEntries || (size += entry.SizeBytes) > Math.Min(MaxBytes, _bytesLeft))
                    return "is too large for a list";
                if (entry.IsFolder)
                    open.Push(path);
                else
                    found[path] = files.Read(path, MaxBytes);
            }
        }
        var secrets = found.Where(file => HoldsSecret(file.Key, Encoding.UTF8.GetString(file.Value))).ToList();
        var mayBeSingle =
            found.Count > 0
            && found.Count + emptyFolders.Count <= MaxSingleFiles
            && found.Values.All(bytes => TextOf(bytes) is not null);
        // Only a line of its own gives a file its mode.
        var needsModes =
            mayBeSingle && found.Keys.Any(path => files.Find(path) is { } file && !Permissions.IsPublic(file));
        if (secrets.Count == 0 && !needsModes && PathInList(use.Source) is { } inside)
        {
            _bytesLeft -= size;
            use.Service.Add(use.At, $"files {KhanText.Quote(use.Target)} from {KhanText.Quote(inside)}");
            return null;
        }
        if (!mayBeSingle || secrets.Exists(file => file.Value.Length > Statement.MaxSecretBytes))
            return secrets.Count > 0
                ? $"seems to hold a secret in {Path.GetFileName(secrets[0].Key)}"
                : "is not below the project's folder";
        // Without these lines, a new file beside the shipped ones could be written, and would be lost with the instance.
        foreach (var path in emptyFolders.Order(StringComparer.Ordinal).Prepend(use.Source))
            use.Service.Add(use.At, $"folder {KhanText.Quote(use.Target + path[use.Source.Length..])}");
        foreach (var path in found.Keys)
            ShipFile(use.Service, use.At, path, use.Target + path[use.Source.Length..]);
        return null;
    }

    public bool HoldsSecret(string path, string text) =>
        text.Length > 0
        && (
            Path.GetFileName(path).Split('.').Any(part => part is "env" or "key" or "htpasswd")
            || Confidential.IsMatch(text)
            || project.SecretValues.Any(value =>
                value.Length >= MinSecretLength && text.Contains(value, StringComparison.Ordinal)
            )
        );

    // A list reads nothing outside its folder, and nothing behind a link.
    private string? PathInList(string source)
    {
        var relative = Path.GetRelativePath(project.Folder, source);
        if (relative.Split('/')[0] is "." or "..")
            return null;
        for (var path = relative; path.Length > 0; path = Path.GetDirectoryName(path)!)
        {
            if (files.Find(Path.Join(project.Folder, path)) is { IsLink: true })
                return null;
        }
        return relative;
    }
}
