namespace Crux.Khan.Syntax;

/// <summary>Reads <c>copies 2 size 50GiB</c>, at the end of a <c>volume</c> line or statement.</summary>
public sealed class CopiesParser(TokenReader tokens)
{
    /// <summary>Below this, the journal and the tables of ext4 would take much of the volume.</summary>
    public const long MinBytes = 64 * Mebibyte;

    /// <summary>A copy is one file, and ext4 holds none above 16 TiB.</summary>
    public const long MaxBytes = 15L << 40;

    private const long Mebibyte = 1 << 20;
    private const string Example = "copies 2 size 50GiB";

    /// <summary>Whether the tokens stand at one of the two words.</summary>
    public bool IsNext => tokens.Next.Is("copies") || tokens.Next.Is("size");

    /// <summary>A size as a list has it, such as <c>50GiB</c>.</summary>
    public static string TextOf(long bytes) =>
        bytes % (1L << 40) == 0 && bytes > 0 ? $"{bytes >> 40}TiB"
        : bytes % (1L << 30) == 0 ? $"{bytes >> 30}GiB"
        : $"{bytes / Mebibyte}MiB";

    /// <summary>The size of a volume with two copies, in whole mebibytes; 0 for one copy, and without the words.</summary>
    public long Read()
    {
        (Token At, int Value)? copies = null;
        (Token At, long Bytes)? size = null;
        while (IsNext)
        {
            var word = tokens.Take();
            if (word.Is("copies") ? copies is not null : size is not null)
                throw new SyntaxException(word, $"The line already has {word.Quoted}.", "Remove one of the two.");
            if (word.Is("copies"))
                copies = (word, Count());
            else
                size = (word, Size());
        }
        return (copies, size) switch
        {
            ({ Value: 2 }, { Bytes: var bytes }) => bytes,
            ({ Value: 2, At: var word }, null) => throw new SyntaxException(
                word,
                "A volume with two copies needs a size, which each of the two nodes sets aside.",
                $"For example: {Example}. The size can grow later, but not shrink."
            ),
            (_, { At: var word }) => throw new SyntaxException(
                word,
                "Only a volume with two copies has a size.",
                "Write 'copies 2' before it, or remove it. To reserve room for a volume with one copy, give the service a 'disk' line."
            ),
            _ => 0,
        };
    }

    private int Count()
    {
        var number = tokens.Expect(TokenKind.Number, "1 or 2", Example);
        return number.Text switch
        {
            "1" => 1,
            "2" => 2,
            _ => throw new SyntaxException(
                number,
                $"A volume has one or two copies, not {number.Quoted}.",
                $"Write: {Example}. After the loss of a node, a third one gets a new copy."
            ),
        };
    }

    private long Size()
    {
        var number = tokens.Next;
        if (number.Kind != TokenKind.Number)
            throw tokens.Unexpected("a size", Example);
        var bytes = new ValueParser(tokens).Size("copies", "size", "read-only", "from", "at", "of");
        if (bytes is < MinBytes or > MaxBytes)
            throw new SyntaxException(
                number,
                "This size is out of range.",
                $"Write one from {TextOf(MinBytes)} to {TextOf(MaxBytes)}."
            );
        return (bytes + Mebibyte - 1) / Mebibyte * Mebibyte;
    }
}
