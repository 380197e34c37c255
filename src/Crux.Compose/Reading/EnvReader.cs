using System.Text.RegularExpressions;

namespace Crux.Compose.Reading;

/// <summary>Reads the assignments of a <c>.env</c> file or an <c>env_file</c>.</summary>
/// <param name="outer">The variables that go before the file's own earlier lines.</param>
internal sealed class EnvReader(string text, string file, Func<string, Node?> outer, MessageLog log, Budget budget)
{
    private static readonly Regex Escape = new(@"\\(0[0-7]{3}|u[0-9a-fA-F]{4}|.)", RegexOptions.Singleline);

    private static readonly Regex WithoutEscapes = new(@"\G'[^']*'(?=[ \t]*(#.*)?(\n|\z))");

    private readonly string _text = text.TrimStart('\uFEFF')
        .Replace(text.Contains('\n', StringComparison.Ordinal) ? "\r\n" : "\r", "\n", StringComparison.Ordinal);
    private readonly Dictionary<string, Node> _own = [];
    private int _at,
        _line = 1;

    /// <summary>For settings: only '=' ends a key, nothing is inherited, and what release 0.2.0 read or exported keeps its meaning.</summary>
    public bool IsSettings { get; init; }

    /// <summary>In the file's order; a key may occur several times.</summary>
    public List<(string Key, Node Value)> Read()
    {
        var entries = new List<(string Key, Node Value)>();
        var isBroken = false;
        while (_at < _text.Length && !isBroken)
        {
            if (char.IsWhiteSpace(_text[_at]))
                Take(1);
            else if (_text[_at] == '#')
                Take(LineLength());
            else
                isBroken = !log.Try("", () => Assignment(entries));
        }
        return entries;
    }

    private string Unescaped(Match escape) =>
        escape.Groups[1].Value switch
        {
            "n" => "\n",
            "r" => "\r",
            "t" => "\t",
            "a" => "\a",
            "b" => "\b",
            "f" => "\f",
            "v" => "\v",
            "$" => "$$",
            "\"" or "\\" => escape.Groups[1].Value,
            "`" or "'" when IsSettings => escape.Groups[1].Value,
            ['u', _, ..] code when IsSettings => $"{(char)Convert.ToInt32(code[1..], 16)}",
            { Length: 4 } octal => $"{(char)Convert.ToInt32(octal, 8)}",
            _ => escape.Value,
        };

    private void Assignment(List<(string Key, Node Value)> entries)
    {
        var place = new Place(file, _line);
        budget.Spend(place, 1, 0);
        var length = _text.AsSpan(_at).IndexOfAny(IsSettings ? "=\n" : "=:\n") is >= 0 and var found
            ? found
            : _text.Length - _at;
        var words = Take(length).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var hasValue = _at < _text.Length && _text[_at] != '\n';
        var isExported =
            words is [var first, _]
            && (first == "export" || (IsSettings && first.ToLowerInvariant() is "export" or "set"));
        if ((isExported ? words[1..] : words) is not [var key] || !key.All(IsOfKey) || (IsSettings && !hasValue))
            throw new ComposeException(place, "invalid .env", "Write KEY=VALUE, or start a comment with #.");
        if ((hasValue ? Value(key, place) : outer(key)) is not { } value)
            return;
        _own[key] = value = value with
        {
            Place = place,
            Secret = value.Secret ?? (SecretWords.IsSecret(key, value.Text!) ? key : null),
        };
        entries.Add((key, value));
    }

    private bool IsOfKey(char c) =>
        IsSettings ? c is not ('#' or '\'' or '"') : char.IsLetterOrDigit(c) || c is '_' or '.' or '-' or '[' or ']';

    private Node Value(string key, Place place)
    {
        Take(1);
        while (_at < _text.Length && _text[_at] != '\n' && char.IsWhiteSpace(_text[_at]))
            Take(1);
        var quote = _at < _text.Length ? _text[_at] : ' ';
        if (IsSettings && WithoutEscapes.Match(_text, _at) is { Success: true } plain)
            return new(place) { Text = Take(plain.Length)[1..^1] };
        if (IsSettings && quote == '#' && _text[_at - 1] != '=')
            return new(place) { Text = "" };
        if (quote == '\'')
            return new(place) { Text = Quoted(key, place).Replace("\\'", "'", StringComparison.Ordinal) };
        var written =
            quote == '"'
                ? Escape.Replace(Quoted(key, place), Unescaped)
                : Take(LineLength()).Split(IsSettings ? [" #", "\t#"] : (string[])[" #"], default)[0].TrimEnd();
        var source = new Node(place) { Text = written, Secret = SecretWords.IsSecret(key, written) ? key : null };
        return new Interpolator(source, name => outer(name) ?? _own.GetValueOrDefault(name), log, budget).Fill();
    }

    // What stands between the quotes, which may be several lines.
    private string Quoted(string key, Place place)
    {
        var end = _at + 1;
        while (end < _text.Length && _text[end] != _text[_at])
            end += _text[end] == '\\' ? 2 : 1;
        return end < _text.Length
            ? Take(end + 1 - _at)[1..^1]
            : throw new ComposeException(
                place,
                "invalid .env",
                $"The value of '{key}' has an unmatched quote. Close it."
            );
    }

    private int LineLength() => (_text.IndexOf('\n', _at) is >= 0 and var end ? end : _text.Length) - _at;

    private string Take(int length)
    {
        var taken = _text.Substring(_at, length);
        _at += length;
        _line += taken.AsSpan().Count('\n');
        return taken;
    }
}
