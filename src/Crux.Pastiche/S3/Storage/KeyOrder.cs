namespace Crux.Pastiche.S3.Storage;

/// <summary>Sorts keys by their UTF-8 bytes, as S3 does. That differs from ordinal order only for surrogates, which come last.</summary>
internal sealed class KeyOrder : IComparer<string>
{
    public static KeyOrder Instance { get; } = new();

    public int Compare(string? x, string? y)
    {
        var common = x.AsSpan().CommonPrefixLength(y);
        return RankAt(x, common) - RankAt(y, common);
    }

    private static int RankAt(ReadOnlySpan<char> key, int index) =>
        index == key.Length ? -1
        : char.IsSurrogate(key[index]) ? key[index] + char.MaxValue
        : key[index];
}
