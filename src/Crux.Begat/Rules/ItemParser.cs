using System.Text.RegularExpressions;
using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>Reads strings and lists of words, and holds the variables.</summary>
internal sealed partial class ItemParser(TokenReader tokens, Func<IEnumerable<string>, IEnumerable<string>> glob)
{
    /// <summary>A few lines of <c>let</c> could otherwise double a value until memory runs out.</summary>
    private const int MaxItems = 2_000_000,
        MaxWordLength = 4_096;
    private const string Example = "\"main.c\" headers glob(\"src/**/*.c\") replace(sources, \"%.c\", \"%.o\")";

    private int _count;

    public Dictionary<string, List<Item>> Variables { get; } = [];

    /// <summary>Every file that a glob has matched.</summary>
    public HashSet<string> Globbed { get; } = [];

    [GeneratedRegex(@"\$\$\{|\$\{[^}]*\}?|\\.|[^$\\]+|.")]
    private static partial Regex Piece { get; }

    /// <summary>Up to the end of the line, a brace or <c>from</c>. A comma continues the list on the next line.</summary>
    public List<Item> Items()
    {
        var items = new List<Item>();
        do
        {
            var (at, more) = (tokens.Next, Term());
            if ((_count += more.Count) > MaxItems)
                throw new SyntaxException(
                    at,
                    $"The Begatfile names more than {MaxItems} words and files.",
                    "Use narrower globs, or a pattern rule."
                );
            items.AddRange(more);
        } while (
            TryTakeComma()
            || !(tokens.AtLineEnd || tokens.Next.Is("{") || tokens.Next.Is("}") || tokens.Next.Is("from"))
        );
        return items;
    }

    /// <summary>A string whose variables have one word each.</summary>
    public Item Word()
    {
        // Most words are only text.
        if (
            tokens.Next is { Kind: TokenKind.String, Text.Length: <= MaxWordLength } plain
            && !plain.Text.AsSpan().ContainsAny('$', '\\')
        )
            return new Item(plain.Text[1..^1], tokens.Take(), plain.Text.Contains('%', StringComparison.Ordinal));
        var (at, parts) = (tokens.Next, Parts([]));
        var texts = parts.ConvertAll(part =>
            !part.IsVariable ? part.Text
            : Variables[part.Text] is [var one] ? one.Text
            : throw new SyntaxException(
                at,
                $"'{part.Text}' is a list, so it can't be part of one word.",
                $"Write {part.Text} without quotes, or use replace({part.Text}, \"%\", \"folder/%\")."
            )
        );
        return texts.Sum(text => (long)text.Length) > MaxWordLength
            ? throw new SyntaxException(at, $"This word has more than {MaxWordLength} characters.", "Shorten it.")
            : new Item(
                string.Concat(texts),
                at,
                parts.Exists(part => !part.IsVariable && part.Text.Contains('%', StringComparison.Ordinal))
            );
    }

    /// <param name="builtIn">The variables that exist besides those of <c>let</c>.</param>
    public List<(string Text, bool IsVariable)> Parts(string[] builtIn)
    {
        var token = tokens.Expect(TokenKind.String, "a string in quotes", Example);
        return
        [
            .. Piece
                .Matches(token.Text[1..^1])
                .Select(piece =>
                    piece.Value switch
                    {
                        "$${" => ("${", false),
                        ['$', '{', .. var name, '}'] => builtIn.Contains(name) || Variables.ContainsKey(name)
                            ? (name, true)
                            : throw Unknown(PlaceOf(piece), name, builtIn),
                        ['$', '{', ..] => throw new SyntaxException(
                            PlaceOf(piece),
                            "This variable has no closing brace.",
                            "End it with }, or write $${ for a literal ${."
                        ),
                        ['\\', 'n' or 'r' or 't' or '"' or '\\'] => (Regex.Unescape(piece.Value), false),
                        ['\\', ..] => throw new SyntaxException(
                            PlaceOf(piece),
                            $"'{piece.Value}' is not an escape.",
                            "Write \\\\ for a backslash, and / between folders."
                        ),
                        var text => (text, false),
                    }
                ),
        ];

        Token PlaceOf(Match piece) => token with { Text = piece.Value, Column = token.Column + 1 + piece.Index };
    }

    private List<Item> Term()
    {
        if (tokens.Next.Kind != TokenKind.Word)
            return [Word()];
        if (!tokens.AfterNext.Is("("))
            return Variable();
        var function =
            tokens.Next.Is("glob") || tokens.Next.Is("replace")
                ? tokens.Take()
                : throw tokens.Unexpected("'glob' or 'replace'", Example, "glob", "replace");
        tokens.Take();
        var (source, words) = function.Is("replace") ? (Variable(), new List<Item>()) : (null, [Word()]);
        while (TryTakeComma())
            words.Add(Word());
        tokens.Expect(")", Example);
        if (source is null)
            return [.. Glob(words).Select(path => new Item(path, function, IsGlobbed: true))];
        return words is [{ IsPattern: true } from, var to] && to.Text.Count('%') <= 1
            ? source.ConvertAll(item => from.StemOf(item.Text) is { } stem ? new Item(to.With(stem), function) : item)
            : throw new SyntaxException(
                function,
                "'replace' takes a variable and two patterns with one % each.",
                "For example: replace(sources, \"src/%.c\", \"obj/%.o\")"
            );
    }

    private List<string> Glob(List<Item> words)
    {
        var found = glob(
                words.ConvertAll(word =>
                    word.Text is ['!', .. var excluded]
                        ? "!" + FileNames.Check(excluded, word.At)
                        : FileNames.Check(word.Text, word.At)
                )
            )
            .ToList();
        if (
            words.Find(word =>
                !word.Text.StartsWith('!')
                && word.Text.AsSpan().ContainsAny('?', '[', '{')
                && !glob([FileNames.Normalize(word.Text)]).Any()
            ) is
            { } unmatched
        )
            throw new SyntaxException(
                unmatched.At,
                "This matches no file: the only wildcards are * and **.",
                "List the alternatives, as in glob(\"*.c\", \"*.h\")."
            );
        Globbed.UnionWith(found);
        return found;
    }

    private List<Item> Variable()
    {
        var name = tokens.Expect(TokenKind.Word, "the name of a variable", Example);
        return Variables.GetValueOrDefault(name.Text) ?? throw Unknown(name, name.Text, []);
    }

    private bool TryTakeComma()
    {
        var found = tokens.TryTake(",");
        if (found)
            tokens.SkipLineEnds();
        return found;
    }

    private SyntaxException Unknown(Token at, string name, string[] builtIn) =>
        new(
            at,
            $"There is no variable {at.Quoted}.",
            Spelling.Closest(name, Variables.Keys.Concat(builtIn)) is { } meant
                ? $"Did you mean '{meant}'?"
                : "Define it above with 'let'. Put a file's name in quotes, and write a shell variable as $NAME."
        );
}
