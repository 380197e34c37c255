using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Crux.Placement.Volumes;

/// <summary>
/// Knows which files of the old node are the same as at the start of the last pass that succeeded. All others must be compared by content.
/// A program can set a file's size and time back, but not its inode and its ctime.
/// </summary>
/// <remarks>It takes 24 bytes a file. A new ledger knows no file, so to lose one only costs time.</remarks>
internal sealed class FileLedger
{
    private List<ulong> _copied = [],
        _listed = [],
        _unchangedPaths = [];
    private bool _isSorted;

    /// <summary>Call it before the first <see cref="Add"/> of a pass.</summary>
    public void BeginPass()
    {
        _listed = [];
        _unchangedPaths = [];
        _isSorted = false;
    }

    /// <summary>Takes one entry of <c>MovePeers.ListFiles</c>. One that is malformed counts as changed.</summary>
    public void Add(ReadOnlySpan<byte> entry)
    {
        if (entry is not [(byte)'T', (byte)' ', .. var file] || file.IndexOf(" ./"u8) is not (>= 0 and var space))
            return;
        _listed.Add(HashOf(file));
        if (_copied.BinarySearch(_listed[^1]) >= 0)
            _unchangedPaths.Add(HashOf(file[(space + 1)..]));
    }

    /// <summary>Call it after the last <see cref="Add"/> of a pass.</summary>
    public bool IsUnchanged(ReadOnlySpan<byte> path)
    {
        if (!_isSorted)
            _unchangedPaths.Sort();
        _isSorted = true;
        return _unchangedPaths.BinarySearch(HashOf(path)) >= 0;
    }

    /// <summary>Call it when the pass has succeeded.</summary>
    public void EndPass()
    {
        _listed.Sort();
        _copied = _listed;
    }

    private static ulong HashOf(ReadOnlySpan<byte> text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(text, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }
}
