using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Adds the lines that give a service a copy of a file or a folder: as secrets, or else as an archive.</summary>
/// <remarks>
/// Any file may have a password in it, so the list gets the content of none. The role <c>view</c> can read neither a secret
/// nor an archive. Secrets come first, because an archive is not encrypted, loses modes, and shows its checksum.
/// </remarks>
internal sealed class FileCopies(ComposeProject project, IProjectFiles files)
{
    /// <summary>So many files of one folder may have a line of their own.</summary>
    private const int MaxSingleFiles = 16;

    /// <summary>Each service has its own secrets, and the store keeps their earlier versions. Beyond this, what may be an archive is one.</summary>
    private const int MaxProjectBytes = 1 << 20;

    private static readonly string[] EntryKeys = ["volumes", "secrets", "configs"];

    private readonly SecretFiles _secrets = new(project, files);
    private long _projectBytesLeft = MaxProjectBytes;

    /// <summary>Returns why it can't be shipped; null if it is.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public string? TryAddFile(VolumeUse use)
    {
        List<string> paths = [use.Source];
        var inside = PathInList(use.Source);
        var needsSecret = inside is null || _secrets.IsConfidential(use.Source) || _secrets.HoldsSecret(use.Source);
        if (Fit(use, paths) && (needsSecret || HasRoomToSpare(use, paths)))
            AddSecrets(use, paths);
        else if (inside is null)
            return "is too large for a secret, or is not text, and is not below the project's folder";
        else if (_secrets.IsConfidential(use.Source))
            return $"{WhyConfidential(use.Source)}, and is too large for a secret, or is not text";
        else
            AddArchive(use, inside);
        return null;
    }

    /// <summary>The same for a folder.</summary>
    /// <param name="inner">The targets of what the service mounts below it.</param>
    /// <exception cref="IOException">It can't be read.</exception>
    public string? TryAddFolder(VolumeUse use, FolderSurvey survey, List<string> inner)
    {
        var all = survey.Files.Keys.ToList();
        var inside = PathInList(use.Source);
        var isSmall = inner.Count == 0 && all.Count + survey.EmptyFolders.Count <= MaxSingleFiles && Fit(use, all);
        if (isSmall && (inside is null || HasRoomToSpare(use, all)))
        {
            AddAsSecrets(use, survey);
            return null;
        }
        if (inside is null)
            return "is not below the project's folder";

        // The archive has an empty file in the place of each secret.
        List<string> secrets = [];
        foreach (var path in all.Where(_secrets.IsConfidential))
        {
            secrets.Add(path);
            if (IsHidden(path) || !Fit(use, secrets))
                return $"has {Path.GetFileName(path)}, which {WhyConfidential(path)} and can't become a secret";
        }
        foreach (var path in all.Except(secrets).Where(path => !IsHidden(path)).ToList())
        {
            List<string> more = [.. secrets, path];
            if (HasRoomToSpare(use, more) && _secrets.HoldsSecret(path) && Fit(use, more))
                secrets = more;
        }
        AddArchive(use, inside);
        AddSecrets(use, secrets);
        return null;

        // A line for such a file would put it where Docker shows something else.
        bool IsHidden(string path) =>
            inner.Exists(target => TargetOf(use, path) == target || ProjectPaths.IsWithin(TargetOf(use, path), target));
    }

    private static string TargetOf(VolumeUse use, string path) => use.Target + path[use.Source.Length..];

    private static void AddArchive(VolumeUse use, string inside)
    {
        use.Service.Note(use.At, "large files", $"{use.Relative} is shipped like an image.");
        use.Service.Add(use.At, $"files {KhanText.Quote(use.Target)} from {KhanText.Quote(inside)} private");
    }

    private string WhyConfidential(string path) =>
        _secrets.IsPrivate(path) ? "is closed to other users" : "seems to hold a secret";

    private long SizeOf(List<string> paths) => paths.Sum(path => files.Find(path)?.SizeBytes ?? 0);

    private bool Fit(VolumeUse use, List<string> paths) =>
        paths.Count <= Math.Min(MaxSingleFiles, use.Service.Files.LinesLeft)
        && SizeOf(paths) <= use.Service.Files.BytesLeft
        && paths.TrueForAll(path => FileLines.ReadText(files, path) is not null);

    // What could be in an archive must not take the room of the service's other entries.
    private bool HasRoomToSpare(VolumeUse use, List<string> paths)
    {
        var room = use.Service.Files;
        var entries = EntryKeys.Sum(key => use.Service.Service[key]?.Items?.Count ?? 0);
        return paths.Count + entries <= room.LinesLeft
            && SizeOf(paths) <= Math.Min(_projectBytesLeft, room.BytesLeft - Statement.MaxSecretBytes);
    }

    private void AddAsSecrets(VolumeUse use, FolderSurvey survey)
    {
        var all = survey.Files.Keys.ToList();
        // With only such files it counts as empty, and the next apply would find its files lost.
        var isEmpty = all.TrueForAll(FolderSurvey.IsPlaceholder);
        var emptied = isEmpty ? all.ConvertAll(path => Path.GetDirectoryName(path)!) : [];
        // Without these lines, a new file beside the shipped ones could be written, and would be lost with the instance.
        foreach (var path in survey.EmptyFolders.Prepend(use.Source).Union(emptied))
            use.Service.Add(use.At, $"folder {KhanText.Quote(TargetOf(use, path))}");
        AddSecrets(use, isEmpty ? [] : all);
    }

    private void AddSecrets(VolumeUse use, List<string> paths)
    {
        _projectBytesLeft = Math.Max(0, _projectBytesLeft - SizeOf(paths));
        foreach (var path in paths)
        {
            var target = TargetOf(use, path);
            var text = FileLines.ReadText(files, path) ?? throw new IOException("It has changed meanwhile.");
            var access = files.Find(path) is { } entry ? Permissions.AccessText(entry) : "";
            var origin = Path.GetRelativePath(project.Folder, path);
            var key = _secrets.KeyOf(path, Path.GetFileName(target));
            use.Service.Files.AddSecret(use.At, target, key, text, access, origin);
        }
    }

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
