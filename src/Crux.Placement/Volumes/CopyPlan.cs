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

    /// <summary>The paths of <see cref="Changed"/>, as they are listed.</summary>
    public HashList Written { get; } = new();

    /// <summary>Takes an entry of the old node.</summary>
    /// <param name="isUnchanged">Whether the copy has its content, as far as inodes and ctimes tell.</param>
    public void AddListed(ListedEntry entry, bool isUnchanged)
    {
        if (entry.Shape.Length <= entry.Path.Length || entry.Path.IsEmpty)
        {
            IsUsable = false;
            return;
        }
        _listed.Add(entry.Path, kind: entry.Shape[0]);
        // rsync links only the names that it is given. Another shape shows that the last pass has failed at that path.
        if (isUnchanged && entry.HasOneName && held.Contains(entry.Shape))
            return;
        Append(_changed, entry.Path["./".Length..]);
        Written.Add(entry.Path);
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
