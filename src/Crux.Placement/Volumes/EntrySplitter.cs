namespace Crux.Placement.Volumes;

/// <summary>Finds the entries that end in a NUL in data that arrives in pieces.</summary>
public sealed class EntrySplitter(Action<ReadOnlySpan<byte>> take)
{
    /// <summary>Twice the longest path that rsync copies.</summary>
    private const int MaxEntryBytes = 8 << 10;

    private readonly byte[] _entry = new byte[MaxEntryBytes];
    private int _length;

    /// <exception cref="CopyException">An entry is too long.</exception>
    public void Add(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            var end = data.IndexOf((byte)0);
            var piece = end < 0 ? data : data[..end];
            if (!piece.TryCopyTo(_entry.AsSpan(_length)))
                throw new CopyException("A path in the volume is longer than 4 KiB. Shorten it.", willRecur: true);
            _length += piece.Length;
            if (end < 0)
                return;
            take(_entry.AsSpan(0, _length));
            _length = 0;
            data = data[(end + 1)..];
        }
    }
}
