namespace Crux.Placement.Volumes;

/// <summary>The few entries by which an incoming copy may differ from the old node's volumes. With it, rsync need not walk them.</summary>
/// <param name="held">The copy's entries, as <see cref="CopyCommands.Survey"/> printed them after the last pass.</param>
internal sealed class CopyPlan(HashList held)
{
    private readonly HashList _listed = new();
    private readonly PathList _changed = new(),
        _surplus = new();
    private bool _isMalformed;

    /// <summary>False if too much differs, or an entry was malformed.</summary>
    public bool IsUsable => !_isMalformed && _changed.IsComplete && _surplus.IsComplete;

    /// <summary>The paths to copy, each ended by a NUL. With "./" before them, rsync would also copy the folder above the volumes.</summary>
    public ReadOnlyMemory<byte> Changed => _changed.Bytes;

    /// <summary>The paths to delete first: the old node has none of that name and type.</summary>
    public ReadOnlyMemory<byte> Surplus => _surplus.Bytes;

    /// <summary>The paths of <see cref="Changed"/>, as they are listed.</summary>
    public HashList Written { get; } = new();

    /// <summary>Takes an entry of the old node.</summary>
    /// <param name="isUnchanged">Whether the copy has its content, as far as inodes and ctimes tell.</param>
    public void AddListed(ListedEntry entry, bool isUnchanged)
    {
        if (entry.Shape.Length <= entry.Path.Length || entry.Path.IsEmpty)
        {
            _isMalformed = true;
            return;
        }
        _listed.Add(entry.Path, kind: entry.Shape[0]);
        // rsync links only the names that it is given. Another shape shows that the last pass has failed at that path.
        if (isUnchanged && entry.HasOneName && held.Contains(entry.Shape))
            return;
        _changed.Add(entry.Path["./".Length..]);
        Written.Add(entry.Path);
    }

    /// <summary>Takes an entry of the copy. Call it after the last <see cref="AddListed"/>.</summary>
    public void AddHeld(byte type, ReadOnlySpan<byte> path)
    {
        if (!_listed.Contains(path, kind: type))
            _surplus.Add(path);
    }
}
