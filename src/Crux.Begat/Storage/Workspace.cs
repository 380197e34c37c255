using System.Collections.Concurrent;
using System.Diagnostics;
using Crux.Begat.Rules;
using Crux.Linux;

namespace Crux.Begat.Storage;

/// <summary>A project's folder, locked for one build.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class Workspace : IDisposable
{
    private readonly FileStream _lock;
    private readonly Task<KnownDigests> _digests;
    private readonly Task<LocalCache> _cache;
    private readonly string _scratch;
    private readonly ConcurrentQueue<Lookup> _lookups = [];

    /// <exception cref="BuildException">Another build runs in this folder.</exception>
    public Workspace(string root)
    {
        Root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
        var folder = Directory.CreateDirectory(Path.Combine(Root, FileNames.CacheFolder, "v1")).FullName;
        try
        {
            _lock = new FileStream(
                Path.Combine(folder, "lock"),
                FileMode.OpenOrCreate,
                FileAccess.Write,
                FileShare.None
            );
        }
        catch (IOException problem)
        {
            throw new BuildException($"Another build seems to run in {Root}; wait for it. {problem.Message}");
        }
        File.WriteAllText(Path.Combine(folder, ".gitignore"), "*\n");
        var openedNs = FileStamp.Of(folder, ".gitignore")?.ChangedNs ?? 0;
        _scratch = Path.Combine(folder, "work");
        Delete(_scratch);
        // While the Begatfile is parsed.
        _digests = Task.Run(() => new KnownDigests(new RecordFile(Path.Combine(folder, "hashes")), Root, openedNs));
        _cache = Task.Run(() => new LocalCache(folder));
    }

    /// <summary>The full path that all names are relative to.</summary>
    public string Root { get; }

    /// <summary>See <see cref="BuildGraph.Read"/>.</summary>
    public IEnumerable<string> Glob(IEnumerable<string> patterns)
    {
        var asked = patterns.ToList();
        var matches = GlobFolder.Match(Root, asked, IsFile);
        _lookups.Enqueue(Lookup.OfGlob(asked, matches));
        return matches;
    }

    /// <summary>Whether a name leads to a regular file.</summary>
    public bool Exists(string name)
    {
        var exists = IsFile(name);
        _lookups.Enqueue(Lookup.OfFile(name, exists));
        return exists;
    }

    /// <summary>Writes an <see cref="IdleRecord"/>, if the build has had nothing to do and stamps can prove that again.</summary>
    /// <param name="results">Those of a build without a shared cache that was no dry run.</param>
    public void NoteIdle(string text, IReadOnlyList<string> targets, List<StepResult> results)
    {
        // A folder has no stamp, and a step that publishes has a warning to print.
        var isIdle = results.TrueForAll(it =>
            it is { State: StepState.Current, Step.PublishAs: null } && !it.Step.Outputs.Any(name => name.EndsWith('/'))
        );
        if (!isIdle || _digests.Result.ListStamps() is not { } stamps)
            return;
        var lookups = _lookups.Where(it => it.Kind != LookupKind.File || !stamps.ContainsKey(it.Answer)).Distinct();
        IdleRecord.Save(Root, text, targets, results.Count, stamps, [.. lookups]);
    }

    /// <summary>The full path of a name.</summary>
    public string PathOf(string name) => Path.Combine(Root, name);

    /// <inheritdoc/>
    public void Dispose()
    {
        using (_lock)
        {
            if (_digests.IsCompletedSuccessfully)
                _digests.Result.Save();
        }
    }

    internal async Task<LocalCache> OpenCacheAsync()
    {
        await _digests;
        return await _cache;
    }

    /// <summary>Removes a folder, also if a recipe has made parts of it read-only, or has left names that are not UTF-8.</summary>
    internal static void Delete(string folder)
    {
        try
        {
            DeleteNamedAsText(folder);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // .NET can't name such a file. Left there, it would fail every later build.
            using var shell = Process.Start(
                "/bin/sh",
                ["-c", "exec 2>/dev/null; chmod -R u+rwX -- \"$0\"; rm -rf -- \"$0\"", folder]
            );
            shell.WaitForExit();
            if (Directory.Exists(folder))
                throw;
        }
    }

    private bool IsFile(string name) =>
        (_digests.IsCompletedSuccessfully && _digests.Result.HasSeen(name)) || FileStamp.Of(Root, name) is not null;

    private static void DeleteNamedAsText(string folder)
    {
        if (new DirectoryInfo(folder) is not { Exists: true } found)
            return;
        if (found.LinkTarget is null)
        {
            found.UnixFileMode |= UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
            Array.ForEach(Directory.GetDirectories(folder), DeleteNamedAsText);
        }
        found.Delete(recursive: true);
    }

    /// <summary>A folder for a recipe or a copy. Files may change from now on.</summary>
    internal string CreateScratch()
    {
        _digests.Result.ExpectChanges();
        return Directory.CreateDirectory(Path.Combine(_scratch, Path.GetRandomFileName())).FullName;
    }

    /// <summary>Null if there is no such file. Not before <see cref="OpenCacheAsync"/> has returned.</summary>
    internal string? DigestOfFile(string name)
    {
        var digest = _digests.Result.DigestOf(name);
        if (digest is null)
            _lookups.Enqueue(Lookup.OfFile(name, exists: false));
        return digest;
    }

    /// <summary>The path of a program; null if there is none.</summary>
    internal string? FindTool(string tool, string? searchPath)
    {
        var lookup = Lookup.OfTool(tool, searchPath);
        _lookups.Enqueue(lookup);
        return lookup.Answer.Length > 0 ? lookup.Answer : null;
    }

    internal async ValueTask<string?> DigestOfAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return !name.EndsWith('/') ? DigestOfFile(name)
                : Directory.Exists(PathOf(name))
                    ? await Digests.OfFolderAsync(PathOf(name), Stream.Null, cancellationToken)
                : null;
        }
        catch (InvalidDataException)
        {
            // The folder holds what no output can, so it differs from every one.
            return "";
        }
    }

    /// <summary>Puts an output in place by rename.</summary>
    internal void Install(string name, string digest, LocalCache cache)
    {
        var (scratch, path) = (CreateScratch(), PathOf(name.TrimEnd('/')));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        cache.Claim(name);
        cache.CopyTo(digest, Path.Combine(scratch, name.EndsWith('/') ? "new/" : "new"));
        if (name.EndsWith('/') && Path.Exists(path))
            Directory.Move(path, Path.Combine(scratch, "old"));
        if (name.EndsWith('/'))
            Directory.Move(Path.Combine(scratch, "new"), path);
        else
            File.Move(Path.Combine(scratch, "new"), path, overwrite: true);
        Delete(scratch);
    }
}
