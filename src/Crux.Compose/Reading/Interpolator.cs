using System.Text;

namespace Crux.Compose.Reading;

/// <summary>Fills in <c>$NAME</c> and all forms of <c>${NAME}</c> in one value.</summary>
/// <param name="find">The value of a variable; null if it is not set.</param>
internal sealed class Interpolator(Node source, Func<string, Node?> find, MessageLog log, Budget budget)
{
    private readonly StringBuilder _result = new();
    private readonly List<OuterPart> _outerParts = [];
    private string? _secret;
    private bool _isMissing;
    private bool _isFromOutside;

    /// <summary>The first variable that is not set and has no default or a secret's name, and the first other one.</summary>
    private string? _unset,
        _defaulted;

    /// <summary>A copy of a tree with all its values filled in. Keys stay as they are.</summary>
    public static Node FillAll(Node node, Func<string, Node?> find, MessageLog log, Budget budget)
    {
        if (node.Items is { } items)
            return node with { Items = items.ConvertAll(item => FillAll(item, find, log, budget)) };
        if (node.Fields is { } fields)
            return node.Map(fields.Select(field => (field.Key, (Node?)FillAll(field.Value, find, log, budget))));
        var filled = node;
        if (node.Text?.Contains('$', StringComparison.Ordinal) is true)
            log.Try("", () => filled = new Interpolator(node, find, log, budget).Fill());
        return filled;
    }

    public Node Fill()
    {
        Expand(source.Text!, depth: 0);
        var mayStartWithSecret =
            _secret is not null && source.Text!.Split('=', 2)[0].Contains('$', StringComparison.Ordinal);
        return source with
        {
            Text = _result.ToString(),
            OuterParts = _outerParts,
            Unfilled = source.Text,
            Secret = _secret,
            MayStartWithSecret = mayStartWithSecret,
            IsMissing = _isMissing,
            IsFromOutside = _isFromOutside,
            // If another variable is set, the files of variables are there, and a default is meant.
            UnsetVariable = _unset ?? (_isFromOutside ? null : _defaulted),
        };
    }

    private static int NameLength(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (
            length < text.Length
            && (
                char.IsAsciiLetter(text[length])
                || text[length] == '_'
                || (length > 0 && char.IsAsciiDigit(text[length]))
            )
        )
            length++;
        return length;
    }

    // The brace that matches the one at 'open'; without such a one, the last of the line.
    private static int FindEnd(string text, int open)
    {
        var (depth, last) = (0, -1);
        for (var at = open; at < text.Length && text[at] != '\n'; at++)
        {
            depth +=
                text[at] == '{' ? 1
                : text[at] == '}' ? -1
                : 0;
            last = text[at] == '}' ? at : last;
            if (depth == 0)
                break;
        }
        return last;
    }

    private void Expand(string text, int depth)
    {
        if (depth > Budget.MaxDepth)
            throw new ComposeException(
                source.Place,
                "too large",
                $"Variables nest more than {Budget.MaxDepth} deep. Use fewer levels."
            );
        for (var at = 0; at < text.Length; at++)
        {
            var next = at + 1 < text.Length ? text[at + 1] : ' ';
            if (text[at] != '$' || next == '$')
            {
                _result.Append(text[at]);
                at += text[at] == '$' ? 1 : 0;
            }
            else if (next == '{')
            {
                var end = FindEnd(text, at + 1);
                Braced(end < 0 ? throw Malformed() : text[(at + 2)..end], depth);
                at = end;
            }
            else
            {
                var length = NameLength(text.AsSpan(at + 1));
                if (length == 0)
                    _result.Append('$');
                else
                    Plain(text.Substring(at + 1, length));
                at += length;
            }
        }
    }

    private void Braced(string inside, int depth)
    {
        var name = inside[..NameLength(inside)];
        var rest = inside[name.Length..];
        if (name.Length > 0 && rest.Length == 0)
        {
            Plain(name);
            return;
        }
        var needsText = rest.StartsWith(':');
        if (
            name.Length == 0
            || (needsText ? rest[1..] : rest) is not [('-' or '+' or '?') and var sign, .. var argument]
        )
            throw Malformed();
        var value = find(name) is { } found && !(needsText && found is { Text: "", IsMissing: false }) ? found : null;
        if (sign == '-' && find(name) is null && SecretWords.IsSecretName(name))
            _unset ??= name;
        else if (sign == '-' && find(name) is null)
            _defaulted ??= name;
        if ((sign, value) is ('+', not null) or ('-', null))
            Expand(argument, depth + 1);
        else if (value is not null)
            Use(name, value);
        else if (sign == '?')
            Lacking(name, argument);
    }

    private void Plain(string name)
    {
        if (find(name) is { } value)
        {
            Use(name, value);
            return;
        }
        _unset ??= name;

        // In the value of a secret, what follows a $ may be the rest of the password.
        var shown = source.Secret is null ? $"The variable {name}" : $"A variable in the value of {source.Secret}";
        log.Add(
            MessageKind.Note,
            source.Place,
            "",
            "unset variable",
            $"{shown} is not set, so it is empty. Set it, or write $$ for a literal $."
        );
    }

    private void Use(string name, Node value)
    {
        budget.Spend(source.Place, 0, value.Text!.Length);
        _secret ??= value.Secret is not null || SecretWords.IsSecret(name, value.Text) ? name : null;
        _isMissing |= value.IsMissing;
        _isFromOutside |= value.IsFromOutside;
        if (value is { IsFromOutside: true, Text.Length: > 0 })
            _outerParts.Add(new(name, _result.Length, value.Text.Length));
        _result.Append(value.Text);
    }

    // A secret can be set in the flock instead.
    private void Lacking(string name, string reason)
    {
        if (!SecretWords.IsSecretName(name))
        {
            var why = reason.Length > 0 ? $" ({reason})" : "";
            throw new ComposeException(
                source.Place,
                "required variable",
                $"The variable {name} needs a value{why}. Set it in .env or in the environment."
            );
        }
        _secret = name;
        _isMissing = true;
    }

    private ComposeException Malformed() =>
        new(
            source.Place,
            "invalid variable",
            "A variable here is malformed. Write ${NAME} or ${NAME:-default}, or $$ for a literal $."
        );
}
