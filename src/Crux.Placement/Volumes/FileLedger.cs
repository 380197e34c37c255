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

    /// <summary>What this pass has to do; null if the copy's entries are not known.</summary>
    public CopyPlan? Plan { get; private set; }

    /// <summary>Call it before the first <see cref="Add"/> of a pass.</summary>
    public void BeginPass()
    {
        _listed = new();
        _unchangedPaths = new();
        Plan = _held is null ? null : new(_held);
        // This pass will change the copy.
        _held = null;
    }

    /// <summary>Takes one entry of <c>MovePeers.ListFiles</c>. One that is malformed counts as changed.</summary>
    public void Add(ReadOnlySpan<byte> entry)
    {
        var isUnchanged = false;
        if (entry is [(byte)'T', (byte)' ', .. var file] && file.IndexOf(" ./"u8) is >= 0 and var space)
        {
            _listed.Add(file);
            isUnchanged = _copied.Contains(file);
            if (isUnchanged)
                _unchangedPaths.Add(file[(space + 1)..]);
        }
        Plan?.AddListed(ShapeOf(entry), isUnchanged);
    }

    /// <summary>Call it after the last <see cref="Add"/> of a pass.</summary>
    public bool IsUnchanged(ReadOnlySpan<byte> path) => _unchangedPaths.Contains(path);

    /// <summary>Call it when the pass has succeeded.</summary>
    /// <param name="held">The copy's entries now; null if rsync has reported an error, since it may have left out an attribute.</param>
    public void EndPass(HashList? held = null)
    {
        _copied = _listed;
        _held = held;
        Plan = null;
    }

    // What follows the flag, the inode and the ctime.
    private static ReadOnlySpan<byte> ShapeOf(ReadOnlySpan<byte> entry)
    {
        for (var field = 0; field < 3; field++)
            entry = entry[(entry.IndexOf((byte)' ') + 1)..];
        return entry;
    }
}
