using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Evaluates the <c>constraints</c> of a Traefik provider, which choose the containers whose labels it reads.</summary>
/// <param name="label">The value of a container's label; null if it has none of that name.</param>
internal sealed class TraefikConstraint(Node expression, Func<string, string?> label)
{
    /// <summary>A longer one is refused. That also limits how deep it nests.</summary>
    private const int MaxLength = 1_024;

    private static readonly Regex Call = new(
        """\G(Label|LabelRegex)\s*\(\s*(?:`([^`]*)`|"([^"\\]*)")\s*,\s*(?:`([^`]*)`|"([^"\\]*)")\s*\)"""
    );

    private readonly string _text = expression.Text ?? "";
    private int _at;

    /// <exception cref="ComposeException">It can't be read.</exception>
    public bool Holds()
    {
        if (_text.Trim().Length == 0)
            return true;
        if (_text.Length > MaxLength)
            throw Unreadable();
        var holds = Alternatives();
        return _text[_at..].Trim().Length == 0 ? holds : throw Unreadable();
    }

    private bool Alternatives()
    {
        var holds = Conjunction();
        while (TryTake("||"))
            holds |= Conjunction();
        return holds;
    }

    private bool Conjunction()
    {
        var holds = Operand();
        while (TryTake("&&"))
            holds &= Operand();
        return holds;
    }

    private bool Operand()
    {
        if (TryTake("!"))
            return !Operand();
        if (TryTake("("))
        {
            var holds = Alternatives();
            return TryTake(")") ? holds : throw Unreadable();
        }
        if (Call.Match(_text, _at) is not { Success: true, Groups: var parts } call)
            throw Unreadable();
        _at += call.Length;
        var found = label(parts[2].Value + parts[3].Value);
        var wanted = parts[4].Value + parts[5].Value;
        return parts[1].Value == "Label" ? (found ?? "") == wanted : Matches(found ?? "", wanted);
    }

    private bool Matches(string text, string pattern)
    {
        try
        {
            return Regex.IsMatch(text, pattern, RegexOptions.NonBacktracking);
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            throw Unreadable();
        }
    }

    private bool TryTake(string symbol)
    {
        while (_at < _text.Length && char.IsWhiteSpace(_text[_at]))
            _at++;
        var isNext = _text.AsSpan(_at).StartsWith(symbol, StringComparison.Ordinal);
        _at += isNext ? symbol.Length : 0;
        return isNext;
    }

    private ComposeException Unreadable() =>
        new(
            expression.Place,
            "Traefik constraint",
            "Crux can't tell which services these constraints hide. Write them with Label(`KEY`, `VALUE`), LabelRegex, &&, || and !."
        );
}
