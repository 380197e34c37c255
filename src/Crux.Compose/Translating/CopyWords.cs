using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>An item <c>copies 2 size 50GiB</c> of an <c>x-crux</c>.</summary>
/// <param name="SizeBytes">0 for one copy.</param>
internal sealed record CopyWords(long SizeBytes, Place Place)
{
    /// <summary>Whether it names only the size, and takes the number of copies from the project.</summary>
    public bool IsOnlySize { get; private init; }

    /// <summary>For the end of a <c>volume</c> line; empty for one copy.</summary>
    public string Text => SizeBytes == 0 ? "" : $"copies 2 size {CopiesParser.TextOf(SizeBytes)}";

    public static bool Begin(string line) => ParserOf(line, out _).IsNext;

    public static CopyWords Read(Node item) => Read(item.AsPlain("x-crux").Trim(), item.Place);

    public static CopyWords Read(string line, Place place)
    {
        var words = Lexer.Split(line);
        var isOnlySize = !words.Exists(word => word.Is("copies"));
        var parser = ParserOf(isOnlySize ? $"copies 2 {line}" : line, out var tokens);
        var bytes = 0L;
        tokens.ReadLine(() => bytes = parser.Read());
        if (tokens.Errors is [var error, ..])
            throw new ComposeException(place, "copies", $"{error.Message} {error.Suggestion}");
        tokens.SkipLineEnds();
        return tokens.IsDone
            ? new(bytes, place) { IsOnlySize = isOnlySize }
            : throw new ComposeException(
                place,
                "copies",
                $"{tokens.Next.Quoted} does not belong in this item. Write a list, such as [copies 2 size 50GiB, shared]."
            );
    }

    private static CopiesParser ParserOf(string line, out TokenReader tokens) => new(tokens = new(Lexer.Split(line)));
}
