using System.IO.Hashing;

namespace Crux.Placement.Volumes;

/// <summary>A set of texts that takes 8 bytes for each. Add them all, and then ask.</summary>
internal sealed class HashList
{
    private static readonly long Seed = Random.Shared.NextInt64();

    private readonly List<ulong> _hashes = [];
    private bool _isSorted;

    public static ulong HashOf(ReadOnlySpan<byte> text, byte kind = 0) => XxHash3.HashToUInt64(text, Seed ^ kind);

    /// <param name="kind">The same text with another kind is another member.</param>
    public void Add(ReadOnlySpan<byte> text, byte kind = 0)
    {
        _hashes.Add(HashOf(text, kind));
        _isSorted = false;
    }

    public bool Contains(ReadOnlySpan<byte> text, byte kind = 0)
    {
        if (!_isSorted)
            _hashes.Sort();
        _isSorted = true;
        return _hashes.BinarySearch(HashOf(text, kind)) >= 0;
    }
}
