using System.Text;
using System.Text.RegularExpressions;
using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Decides whether a file or a folder beside the Compose file is configuration, and then ships it with the list.</summary>
/// <remarks>The role <c>view</c> can read a list with its files. So a file that seems to hold a secret is shipped as one.</remarks>
internal sealed class ShippedFiles(ComposeProject project, IProjectFiles files)
{
    /// <summary>What fits into a list. Anything larger is shipped like an image.</summary>
    private const int MaxBytes = 256 << 10,
        MaxListBytes = 300 << 10,
        MaxEntries = 1_000;

    /// <summary>So many files of one folder may have a line of their own.</summary>
    private const int MaxSingleFiles = 16;

    private static readonly Regex FileName = new(@"^\.env|file$|(?<!^)\.(?!d$)[A-Za-z][A-Za-z0-9]{0,9}$");
    private static readonly Regex DataFile = new(@"\.(db|sqlite3?|log|rdb|dat)$|acme\.json$");
    private static readonly Regex ConfigurationPlace = new(
        @"^/(etc|docker-entrypoint[^/]*|usr/local/etc|usr/share/nginx)(/|$)|\.d$|/provisioning(/|$)"
    );
    private static readonly Regex Script = new(@"\.(sh|bash|py|rb|pl|lua|sql)$|/(README[^/]*|\.gitkeep|\.gitignore)$");

    private readonly SecretFiles _secrets = new(project, files);
    private readonly Dictionary<string, FolderSurvey> _surveys = [];
    private readonly HashSet<string> _inList = [];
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
            return entry.IsFolder && IsEmpty(use.Source, depth: 0);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Whether the program may change what is there.</summary>
    public bool IsData(VolumeUse use)
    {
        if (use.IsReadOnly || ChoiceOf(use) == "files")
            return false;
        if (files.Find(use.Source) is not { } entry || ChoiceOf(use) is not (null or "volume"))
            return true;
        return entry.IsFolder
            ? !ConfigurationPlace.IsMatch(use.Target) && !IsProgram(use.Source)
            : entry.SizeBytes == 0 || DataFile.IsMatch(use.Source);
    }

    /// <summary>Adds the lines that ship it. Returns why it can't be shipped; null if it is.</summary>
    /// <param name="hasInner">Whether the service mounts something below it.</param>
    /// <param name="writer">Another service that may write above or below its source; null if there is none.</param>
    public string? TryShip(VolumeUse use, bool hasInner, Statement? writer)
    {
        if (use.At["x-crux"] is { } choice && ChoiceOf(use) is null)
            throw choice.Wrong("x-crux", "volume, files, mount, shared, snapshot or no-snapshot");
        if (ChoiceOf(use) is not (null or "volume" or "files"))
            return $"has 'x-crux: {ChoiceOf(use)}'";
        if (files.Find(use.Source) is not { } entry)
            return !IsData(use) && !hasInner && writer is null && IsEmptyFolder(use)
                ? ShipNothing(use)
                : "does not exist here";
        if (IsData(use))
            return "may be data that the program changes (add :ro to ship it with the list)";
        try
        {
            var problem = entry.IsFolder ? ShipFolder(use, hasInner, writer) : ShipSingle(use, entry, writer);
            if (problem is null && !use.IsReadOnly)
                use.Service.Note(
                    use.At,
                    "bind as files",
                    $"{use.Relative} is taken for configuration or code: it is shipped with the list, and is read-only. "
                        + "If the program writes there, give the entry 'x-crux: mount'."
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
        const string Unfit = "is too large for a list, or is not text";
        if (bytes.Length > MaxBytes || TextOf(bytes) is not { } text)
            return Unfit;
        var isSecret = HoldsSecret(source, text);
        if (isSecret && bytes.Length > Statement.MaxSecretBytes)
            return "seems to hold a secret, and is too large for one";
        // A list has each file once, however many services name it. A secret is not in the list.
        var cost = isSecret || _inList.Contains(source) ? 0 : bytes.Length;
        if (cost > _bytesLeft)
            return Unfit;
        _bytesLeft -= cost;
        if (!isSecret && PathInList(source) is not null)
            _inList.Add(source);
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

    public bool HoldsSecret(string path, string text) => _secrets.HoldsSecret(path, text);

    // Docker would create the folder.
    private static string? ShipNothing(VolumeUse use)
    {
        use.Service.Note(use.At, "bind as files", $"{use.Relative} does not exist here, so it is an empty folder.");
        use.Service.Add(use.At, $"folder {KhanText.Quote(use.Target)}");
        return null;
    }

    // A copy would not show what is written later.
    private static string? FindSignOfData(VolumeUse use, IEnumerable<string> paths, Statement? writer) =>
        ChoiceOf(use) == "files" ? null
        : writer is not null ? $"is large, and '{writer.Name}' may change it"
        : paths.FirstOrDefault(DataFile.IsMatch) is { } path ? $"is large, and {Path.GetFileName(path)} may be data"
        : null;

    private static void AddFolderLine(VolumeUse use, string inside, bool isLarge)
    {
        if (isLarge)
            use.Service.Note(
                use.At,
                "large files",
                $"{use.Relative} is shipped like an image, and the role 'view' can read it."
            );
        use.Service.Add(use.At, $"files {KhanText.Quote(use.Target)} from {KhanText.Quote(inside)}");
    }

    // A guide may have its reader make a few levels of folders.
    private bool IsEmpty(string folder, int depth)
    {
        const int MaxDepth = 2,
            MaxWidth = 16;
        var paths = files.List(folder, MaxWidth + 1);
        return paths.Count <= MaxWidth
            && paths.All(path =>
                Path.GetFileName(path) is ".gitkeep" or ".gitignore" or ".keep"
                || (
                    depth < MaxDepth
                    && files.Find(path) is { IsFolder: true, IsLink: false }
                    && IsEmpty(path, depth + 1)
                )
            );
    }

    // The source of one of the project's images, or nothing but scripts.
    private bool IsProgram(string source)
    {
        var isBuilt = project.Root["services"]!.Fields!.Values.Any(it => it["build"]?["context"]?.Text == source);
        try
        {
            // The first entries rule out most folders of data, which may be huge.
            if (!isBuilt && !files.List(source, MaxSingleFiles).All(Script.IsMatch))
                return false;
            var found = Survey(source).Files.Keys;
            return found.Count > 0 && (isBuilt ? !found.Any(DataFile.IsMatch) : found.All(Script.IsMatch));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private FolderSurvey Survey(string source) =>
        _surveys.GetValueOrDefault(source) ?? (_surveys[source] = new(files, source));

    private string? ShipSingle(VolumeUse use, FileEntry entry, Statement? writer)
    {
        if (ShipFile(use.Service, use.At, use.Source, use.Target) is not { } problem)
            return null;
        if (entry.SizeBytes > FolderSurvey.MaxBytes || PathInList(use.Source) is not { } inside)
            return problem;
        if (FindSignOfData(use, [use.Source], writer) is { } sign)
            return sign;
        if (_secrets.HoldsSecret(use.Source) || !Permissions.IsPublic(entry))
            return "seems to hold a secret, and is too large for one, or is not text";
        AddFolderLine(use, inside, isLarge: true);
        return null;
    }

    private string? ShipFolder(VolumeUse use, bool hasInner, Statement? writer)
    {
        var survey = Survey(use.Source);
        var found = survey.Files;
        var isLarge = survey.SizeBytes > MaxBytes || survey.Entries > MaxEntries;
        if ((survey.Problem ?? (isLarge ? FindSignOfData(use, found.Keys, writer) : null)) is { } problem)
            return problem;
        var secrets = found.Keys.Where(_secrets.HoldsSecret).Take(MaxSingleFiles + 1).ToList();
        var unfit = secrets.Count > MaxSingleFiles ? secrets[0] : secrets.Find(path => !FitsSecret(path));
        if (unfit is not null)
            return $"seems to hold a secret in {Path.GetFileName(unfit)}";
        // The role view can read the archive, so it must have nothing that its owner keeps from others.
        if (isLarge && found.Keys.Except(secrets).FirstOrDefault(path => IsPrivate(path, use.Source)) is { } closed)
            return $"may hold a secret in {Path.GetFileName(closed)}, which not all users may read";

        var inside = PathInList(use.Source);
        var mayBeSingle =
            !hasInner
            && found.Count > 0
            && found.Count + survey.EmptyFolders.Count <= MaxSingleFiles
            && found.Sum(file => _inList.Contains(file.Key) ? 0 : file.Value.SizeBytes) <= _bytesLeft
            && !isLarge
            && found.Keys.All(path => TextOf(files.Read(path, MaxBytes)) is not null);
        // Only a line of its own gives a file its mode.
        if (mayBeSingle && (inside is null || secrets.Count > 0 || !found.Values.All(Permissions.IsPublic)))
        {
            // Without these lines, a new file beside the shipped ones could be written, and would be lost with the instance.
            foreach (var path in survey.EmptyFolders.Prepend(use.Source))
                use.Service.Add(use.At, $"folder {KhanText.Quote(TargetOf(path))}");
            foreach (var path in found.Keys)
                ShipFile(use.Service, use.At, path, TargetOf(path));
            return null;
        }
        if (inside is null)
            return "is not below the project's folder";
        // The copy of the folder has an empty file in the place of each of these.
        AddFolderLine(use, inside, isLarge);
        foreach (var path in secrets)
            ShipFile(use.Service, use.At, path, TargetOf(path));
        return null;

        string TargetOf(string path) => use.Target + path[use.Source.Length..];

        bool FitsSecret(string path) =>
            found[path].SizeBytes <= Statement.MaxSecretBytes && TextOf(files.Read(path, MaxBytes)) is not null;
    }

    // By its own mode, or by that of a folder between it and the top.
    private bool IsPrivate(string path, string top) =>
        files.Find(path) is { } entry && !Permissions.IsPublic(entry)
        || path.Length > top.Length && IsPrivate(Path.GetDirectoryName(path)!, top);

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
