using System.Globalization;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads node sets and counts.</summary>
internal sealed class ExpressionParser(TokenReader tokens, NamedSets names)
{
    private const string SetExample = "where label(edge) and cores >= 4";
    private const string CountExample = "x(size(edge) - 1)";

    private static readonly string[] Comparisons = ["==", "!=", "<", "<=", ">", ">=", "~", "!~"];

    /// <summary>Words that can't name a set or an attribute.</summary>
    public static readonly string[] Reserved =
    [
        "all",
        "not",
        "and",
        "or",
        "in",
        "on",
        "where",
        "apart",
        "prefer",
        "near",
        "after",
    ];

    private readonly ValueParser _values = new(tokens);

    public NodeSet Set(int depth = 0) =>
        Chain(
            "or",
            () => Chain("and", () => Operand(depth), sets => new NodeSet.Intersection(sets)),
            sets => new NodeSet.Union(sets)
        );

    public Count Sum(int depth = 0)
    {
        var sum = Product(depth);
        while (tokens.Next.Is("+") || tokens.Next.Is("-"))
            sum = new Count.Arithmetic(sum, tokens.Take().Text[0], Product(++depth));
        return sum;
    }

    public string Attribute(string example) =>
        tokens.Next.Kind == TokenKind.String ? _values.PlainString("an attribute", example)
        : Reserved.Any(tokens.Next.Is) ? throw tokens.Unexpected("an attribute", example)
        : tokens.Expect(TokenKind.Word, "an attribute", example).Text;

    private Count Product(int depth)
    {
        var product = Factor(depth);
        while (tokens.Next.Is("*") || tokens.Next.Is("/"))
            product = new Count.Arithmetic(product, tokens.Take().Text[0], Factor(++depth));
        return product;
    }

    private Count Factor(int depth)
    {
        CheckDepth(depth);
        if (tokens.Next.Is("("))
            return InParentheses(() => Sum(depth + 1), CountExample);
        if (tokens.TryTake("size"))
            return new Count.Size(InParentheses(() => Set(depth + 1), CountExample));
        return TryTakeManifestKey() is { } key
            ? new Count.Manifest(key)
            : new Count.Number(_values.Whole(0, KhanList.MaxCount, "a count", CountExample));
    }

    private NodeSet Chain(string word, Func<NodeSet> read, Func<List<NodeSet>, NodeSet> combine)
    {
        var start = tokens.Position;
        List<NodeSet> sets = [read()];
        while (tokens.TryTake(word))
            sets.Add(read());
        return sets.Count == 1 ? sets[0] : combine(sets) with { Text = tokens.LinesSince(start)[0] };
    }

    private NodeSet Operand(int depth)
    {
        CheckDepth(depth);
        if (tokens.Next.Is("("))
            return InParentheses(() => Set(depth + 1), SetExample);
        var (start, first) = (tokens.Position, tokens.Next);
        var set = BareOperand(depth) with { Text = tokens.LinesSince(start)[0] };
        if (set is NodeSet.Named named)
            names.Uses.Add((first, named));
        return set;
    }

    private NodeSet BareOperand(int depth)
    {
        if (tokens.TryTake("not"))
            return new NodeSet.Complement(Operand(depth + 1));
        if (tokens.TryTake("all"))
            return new NodeSet.All();
        if (tokens.AfterNext.Is("(") && tokens.TryTake("label"))
            return new NodeSet.Label(InParentheses(() => Attribute(SetExample), SetExample));
        if (tokens.AfterNext.Is("(") && tokens.TryTake("nodes"))
            return new NodeSet.NodesOf(InParentheses(() => _values.ServiceName("nodes(db3)").Api, "nodes(db3)"));
        if (tokens.Next.Kind is not (TokenKind.Word or TokenKind.String) || Reserved.Any(tokens.Next.Is))
            throw tokens.Unexpected("a set of nodes", SetExample);
        if (tokens.Next is var first && TryTakeManifestKey() is not null)
            throw new SyntaxException(
                first,
                "A manifest value is not a set of nodes.",
                $"Compare an attribute with it: zone == {first.Text}, or zone in {first.Text}"
            );
        var key = Attribute(SetExample);
        if (tokens.Next.Is("="))
            throw new SyntaxException(tokens.Next, "A single '=' does not compare.", "Write '=='.");
        if (Comparisons.Append("in").FirstOrDefault(tokens.TryTake) is not { } comparison)
            return new NodeSet.Named(key);
        return TryTakeManifestKey() is { } manifestKey
                ? new NodeSet.Comparison(key, comparison, []) { ManifestKey = manifestKey }
            : comparison == "in" ? new NodeSet.Comparison(key, comparison, Values())
            : Comparison(key, comparison);
    }

    private NodeSet.Comparison Comparison(string key, string comparison)
    {
        var at = tokens.Next;
        var value = Value();
        if (
            comparison[0] is '<' or '>'
            && !double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out _)
        )
            throw new SyntaxException(
                at,
                $"'{comparison}' compares numbers, and {at.Quoted} is not one.",
                "Use '==' or '~' for text."
            );
        return new NodeSet.Comparison(key, comparison, [value]);
    }

    private List<string> Values()
    {
        const string Example = "zone in [\"a\", \"b\"]";
        tokens.Expect("[", Example);
        List<string> values = [Value()];
        while (tokens.TryTake(",") && !tokens.Next.Is("]"))
            values.Add(Value());
        tokens.Expect("]", Example);
        return values;
    }

    private string Value()
    {
        if (tokens.Next.Kind != TokenKind.Number)
            return _values.PlainString("a number or a string in quotes", "zone == \"a\"");
        var number = tokens.Take().Text;
        return ValueParser.TryParseSize(number)?.ToString(CultureInfo.InvariantCulture) ?? number;
    }

    private T InParentheses<T>(Func<T> read, string example)
    {
        tokens.Expect("(", example);
        var inner = read();
        tokens.Expect(")", example);
        return inner;
    }

    private string? TryTakeManifestKey() =>
        tokens.Next.Kind == TokenKind.Word
        && tokens.Next.Text.StartsWith(TemplateText.ManifestPrefix, StringComparison.Ordinal)
            ? ValueParser.KeyOf(tokens.Next.Text, tokens.Take())
            : null;

    private void CheckDepth(int depth)
    {
        if (depth > KhanList.MaxNesting)
            throw new SyntaxException(
                tokens.Next,
                $"This expression nests more than {KhanList.MaxNesting} levels deep.",
                "Simplify it."
            );
    }
}
