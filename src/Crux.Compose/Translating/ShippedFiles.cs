using System.Text.RegularExpressions;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Decides whether a file or a folder beside the Compose file is configuration, and then has it shipped.</summary>
internal sealed class ShippedFiles(ComposeProject project, IProjectFiles files)
{
    /// <summary>A folder with more is large: a sign that it may hold data counts against it.</summary>
    private const int MaxBytes = 256 << 10,
        MaxEntries = 1_000;

    /// <summary>So many entries of a folder are looked at before all of it is read.</summary>
    private const int SampleSize = 16;

    private static readonly Regex FileName = new(@"^\.env|file$|(?<!^)\.(?!d$)[A-Za-z][A-Za-z0-9]{0,9}$");
    private static readonly Regex DataFile = new(@"\.(db|sqlite3?|log|rdb|dat)$|acme\.json$");
    private static readonly Regex ConfigurationPlace = new(
        @"^/(etc|docker-entrypoint[^/]*|usr/local/etc|usr/share/nginx)(/|$)|\.d$|/provisioning(/|$)"
    );
    private static readonly Regex Script = new(@"\.(sh|bash|py|rb|pl|lua|sql)$|/(README[^/]*|\.gitkeep|\.gitignore)$");

    private readonly FileCopies _copies = new(project, files);
    private readonly Dictionary<string, FolderSurvey> _surveys = [];

    /// <summary>What the entry's <c>x-crux</c> asks for; null if it has none.</summary>
    public static string? ChoiceOf(VolumeUse use) =>
        use.At["x-crux"]?.Text is "volume" or "files" or "mount" or "shared" or "snapshot" or "no-snapshot"
            ? use.At["x-crux"]!.Text
            : null;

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
    /// <param name="inner">The targets of what the service mounts below it.</param>
    /// <param name="writer">Another service that may write above or below its source; null if there is none.</param>
    public string? TryShip(VolumeUse use, List<string> inner, Statement? writer)
    {
        if (use.At["x-crux"] is { } choice && ChoiceOf(use) is null)
            throw choice.Wrong("x-crux", "volume, files, mount, shared, snapshot or no-snapshot");
        if (ChoiceOf(use) is not (null or "volume" or "files"))
            return $"has 'x-crux: {ChoiceOf(use)}'";
        if (files.Find(use.Source) is not { } entry)
            return !IsData(use) && inner.Count == 0 && writer is null && IsEmptyFolder(use)
                ? ShipNothing(use)
                : "does not exist here";
        if (IsData(use))
            return "may be data that the program changes (add :ro to ship it)";
        try
        {
            var problem = entry.IsFolder ? ShipFolder(use, inner, writer) : ShipSingle(use, entry, writer);
            if (problem is null && !use.IsReadOnly)
                use.Service.Note(
                    use.At,
                    "bind as files",
                    $"{use.Relative} is taken for configuration or code: it is shipped, and is read-only. "
                        + "If the program writes there, give the entry 'x-crux: mount'."
                );
            return problem;
        }
        catch (IOException)
        {
            return "can't be read here";
        }
    }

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

    // A guide may have its reader make a few levels of folders.
    private bool IsEmpty(string folder, int depth)
    {
        const int MaxDepth = 2,
            MaxWidth = 16;
        var paths = files.List(folder, MaxWidth + 1);
        return paths.Count <= MaxWidth
            && paths.All(path =>
                FolderSurvey.IsPlaceholder(path)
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
            if (!isBuilt && !files.List(source, SampleSize).All(Script.IsMatch))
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
        if (entry.SizeBytes > FolderSurvey.MaxBytes)
            return "is too large to ship";
        var isSmallText = FileLines.ReadText(files, use.Source) is not null;
        return (isSmallText ? null : FindSignOfData(use, [use.Source], writer)) ?? _copies.TryAddFile(use);
    }

    private string? ShipFolder(VolumeUse use, List<string> inner, Statement? writer)
    {
        var survey = Survey(use.Source);
        var isLarge = survey.SizeBytes > MaxBytes || survey.Entries > MaxEntries;
        return survey.Problem
            ?? (isLarge ? FindSignOfData(use, survey.Files.Keys, writer) : null)
            ?? _copies.TryAddFolder(use, survey, inner);
    }
}
