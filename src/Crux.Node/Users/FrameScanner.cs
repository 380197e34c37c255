using System.Buffers.Binary;

namespace Crux.Node.Users;

/// <summary>Finds the heads of the frames in one direction of a connection of HTTP/2, however its bytes are cut. It judges none of them: Kestrel does.</summary>
/// <param name="prefaceBytes">What comes before the first frame.</param>
internal sealed class FrameScanner(int prefaceBytes)
{
    private const int HeadBytes = 9, IncrementBytes = 4;

    private readonly byte[] _head = new byte[HeadBytes + IncrementBytes];
    private int _filledBytes;
    private int _bytesToSkip = prefaceBytes;

    /// <summary>Takes from <paramref name="bytes"/> up to the end of the next head; false where they ended before it.</summary>
    public bool TryNext(ref ReadOnlySpan<byte> bytes, out FrameHead head)
    {
        var skipped = Math.Min(_bytesToSkip, bytes.Length);
        bytes = bytes[skipped..];
        _bytesToSkip -= skipped;
        head = default;
        if (!TryFill(ref bytes, HeadBytes))
            return false;
        var length = (int)(BinaryPrimitives.ReadUInt32BigEndian(_head) >> 8);
        var hasIncrement = _head[3] == FrameHead.WindowUpdate && length == IncrementBytes;
        if (hasIncrement && !TryFill(ref bytes, HeadBytes + IncrementBytes))
            return false;
        (_filledBytes, _bytesToSkip) = (0, hasIncrement ? 0 : length);
        head = new FrameHead(_head[3], _head[4], NumberAt(5), hasIncrement ? NumberAt(HeadBytes) : length);
        return true;
    }

    private bool TryFill(ref ReadOnlySpan<byte> bytes, int upTo)
    {
        var taken = Math.Clamp(upTo - _filledBytes, 0, bytes.Length);
        bytes[..taken].CopyTo(_head.AsSpan(_filledBytes));
        bytes = bytes[taken..];
        _filledBytes += taken;
        return _filledBytes >= upTo;
    }

    // The first bit is reserved.
    private int NumberAt(int offset) => BinaryPrimitives.ReadInt32BigEndian(_head.AsSpan(offset)) & int.MaxValue;
}
