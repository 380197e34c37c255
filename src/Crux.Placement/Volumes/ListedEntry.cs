namespace Crux.Placement.Volumes;

/// <summary>The fields of one entry that <see cref="CopyCommands.List"/> prints. Those that a malformed one lacks are empty.</summary>
internal readonly ref struct ListedEntry
{
    /// <summary>A smaller file may lack blocks because its content is in its inode.</summary>
    private const int SmallestHoleBytes = 4 << 10;

    private const int BlockBytes = 512;

    private readonly ReadOnlySpan<byte> _blocks;

    public ListedEntry(ReadOnlySpan<byte> entry)
    {
        var rest = entry;
        IsSettled = TakeField(ref rest).SequenceEqual("T"u8);
        Identity = rest;
        Inode = TakeField(ref rest);
        var timeAndBlocks = TakeField(ref rest);
        _blocks = timeAndBlocks[(timeAndBlocks.IndexOf((byte)'/') + 1)..];
        Shape = rest;
        Path = entry.IndexOf(" ./"u8) is >= 0 and var space ? entry[(space + 1)..] : [];
    }

    /// <summary>Whether its next change will give it another ctime.</summary>
    public bool IsSettled { get; }

    /// <summary>The inode, the ctime with the number of blocks, and the shape.</summary>
    public ReadOnlySpan<byte> Identity { get; }

    public ReadOnlySpan<byte> Inode { get; }

    /// <summary>The type, the number of names, the size, the mode, the time and the path.</summary>
    public ReadOnlySpan<byte> Shape { get; }

    public ReadOnlySpan<byte> Path { get; }

    public ReadOnlySpan<byte> Parent => Path[..Math.Max(0, Path.LastIndexOf((byte)'/'))];

    public bool IsFolder => Shape.StartsWith("d "u8);

    public bool IsFile => Shape.StartsWith("f "u8);

    public bool HasOneName => Shape is [_, .. var rest] && rest.StartsWith(" 1 "u8);

    /// <summary>Whether it is a file that takes less room than its size.</summary>
    public bool HasHoles
    {
        get
        {
            var rest = Shape;
            TakeField(ref rest);
            TakeField(ref rest);
            var missingBytes = NumberOf(TakeField(ref rest)) - (NumberOf(_blocks) * BlockBytes);
            return IsFile && missingBytes >= SmallestHoleBytes;
        }
    }

    private static long NumberOf(ReadOnlySpan<byte> field) => long.TryParse(field, out var number) ? number : 0;

    private static ReadOnlySpan<byte> TakeField(scoped ref ReadOnlySpan<byte> rest)
    {
        var length = rest.IndexOf((byte)' ');
        var field = rest[..Math.Max(0, length)];
        rest = rest[(length + 1)..];
        return field;
    }
}
