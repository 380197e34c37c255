using System.Buffers;

namespace Crux.Placement.Volumes;

/// <summary>The few entries by which an incoming copy may differ from the old node's volumes. With it, rsync need not walk them.</summary>
/// <param name="held">The copy's entries, as <see cref="CopyCommands.Survey"/> printed them after the last pass.</param>
internal sealed class CopyPlan(HashList held)
{
    /// <summary>If its paths take more, the plan is given up and rsync walks the volumes.</summary>
    private const int MaxBytes = 4 << 20;

    private readonly HashList _listed = new();
    private readonly ArrayBufferWriter<byte> _changed = new(),
        _surplus = new();

    /// <summary>False if too much differs, or an entry was malformed.</summary>
    public bool IsUsable { get; private set; } = true;

    /// <summary>The paths to copy, each ended by a NUL. With "./" before them, rsync would also copy the folder above the volumes.</summary>
    public ReadOnlyMemory<byte> Changed => _changed.WrittenMemory;

    /// <summary>The paths to delete first: the old node has none of that name and type.</summary>
    public ReadOnlyMemory<byte> Surplus => _surplus.WrittenMemory;

    /// <summary>Takes an entry of the old node, from its type on.</summary>
    /// <param name="isUnchanged">Whether it has the inode and the ctime that it had before the last pass.</param>
    public void AddListed(ReadOnlySpan<byte> shape, bool isUnchanged)
    {
        if (shape.IndexOf(" ./"u8) is not (> 1 and var space))
        {
            IsUsable = false;
            return;
        }
        var path = shape[(space + 1)..];
        _listed.Add(path, kind: shape[0]);
        // rsync links only the names that it is given, and the renaming of a folder changes no ctime below it.
        var hasOneName = shape[1..].StartsWith(" 1 "u8);
        // The last pass may have found something else at that path, if a folder above it was renamed for a while.
        if (!isUnchanged || !hasOneName || !held.Contains(shape))
            Append(_changed, path["./".Length..]);
    }

    /// <summary>Takes an entry of the copy. Call it after the last <see cref="AddListed"/>.</summary>
    public void AddHeld(byte type, ReadOnlySpan<byte> path)
    {
        if (!_listed.Contains(path, kind: type))
            Append(_surplus, path);
    }

    private void Append(ArrayBufferWriter<byte> paths, ReadOnlySpan<byte> path)
    {
        IsUsable &= _changed.WrittenCount + _surplus.WrittenCount < MaxBytes;
        if (!IsUsable)
            return;
        paths.Write(path);
        paths.Write("\0"u8);
    }
}
