namespace Crux.Placement.Volumes;

/// <summary>
/// Knows which files of the old node are the same as at the start of the last pass that succeeded. All others must be compared by content.
/// A program can set a file's size and time back, but not its inode and its ctime.
/// </summary>
/// <remarks>It takes 40 bytes a file. A new ledger knows no file, so to lose one only costs time.</remarks>
internal sealed class FileLedger
{
    private HashList _copied = new(),
        _listed = new(),
        _unchangedPaths = new();
    private HashList? _held;
    private FolderRenames _renames = new();

    /// <summary>The only paths that rsync has written since <see cref="_copied"/> was listed; null if it may have written any.</summary>
    private HashList? _written,
        _writtenBeforePass;

    /// <summary>What this pass has to do; null if the copy's entries are not known.</summary>
    public CopyPlan? Plan { get; private set; }

    /// <summary>The changed files of this pass that have holes, without "./".</summary>
    public PathList Sparse { get; private set; } = new();

    /// <summary>Call it before the first <see cref="Add"/> of a pass.</summary>
    public void BeginPass()
    {
        _listed = new();
        _unchangedPaths = new();
        _renames = new();
        Sparse = new();
        Plan = _held is null ? null : new(_held);
        _writtenBeforePass = _written;
        // This pass will change the copy.
        _held = null;
        _written = null;
    }

    /// <summary>Takes one entry of <c>MovePeers.ListFiles</c>. One that is malformed counts as changed.</summary>
    public void Add(ReadOnlySpan<byte> text)
    {
        var entry = new ListedEntry(text);
        var isUnchanged = false;
        if (entry is { IsSettled: true, Path.IsEmpty: false })
        {
            _listed.Add(entry.Identity);
            isUnchanged = _copied.Contains(entry.Identity);
        }
        // rsync may have read another file at that path. It also writes the attributes of the folders above what it is given.
        if (_renames.Add(entry, isUnchanged) && (!entry.IsFile || _writtenBeforePass?.Contains(entry.Path) != false))
            isUnchanged = false;
        if (isUnchanged)
            _unchangedPaths.Add(entry.Path);
        else if (entry is { HasHoles: true, Path.IsEmpty: false })
            Sparse.Add(entry.Path["./".Length..]);
        Plan?.AddListed(entry, isUnchanged);
    }

    /// <summary>Call it after the last <see cref="Add"/> of a pass.</summary>
    public bool IsUnchanged(ReadOnlySpan<byte> path) =>
        _unchangedPaths.Contains(path) && !_renames.HasDoubtedName(path);

    /// <summary>Call it when the pass has succeeded.</summary>
    /// <param name="held">The copy's entries now; null if rsync has reported an error, since it may have left out an attribute.</param>
    /// <param name="keptToPlan">Whether rsync was given only the paths of <see cref="Plan"/>.</param>
    public void EndPass(HashList? held = null, bool keptToPlan = false)
    {
        _copied = _listed;
        _held = held;
        _written = keptToPlan ? Plan?.Written : null;
        Plan = null;
    }
}
