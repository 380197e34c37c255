using System.Globalization;
using System.Net;
using System.Text;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads names, numbers, sizes, durations and strings.</summary>
public sealed class ValueParser(TokenReader tokens)
{
    private const long MaxSizeBytes = 1L << 50;

    public static readonly string[] Variables = ["dir", "node.name", "node.address", "instance.index"];
    private static readonly string[] TimeUnits = ["ms", "s", "m", "h", "d"];

    /// <summary>The ports that the strings read so far name, with their place.</summary>
    public List<Token> PortUses { get; } = [];

    /// <summary>The same for volumes.</summary>
    public List<Token> VolumeUses { get; } = [];

    /// <summary>An api, or an instance such as <c>ntp2_4</c>.</summary>
    public (string Api, InstanceName? Instance) ServiceName(string example)
    {
        if (tokens.Next.Kind is not (TokenKind.Word or TokenKind.Number) || tokens.Next.Text.All(char.IsAsciiDigit))
            throw tokens.Unexpected("the name of a service", example);
        var name = tokens.Take();
        if (
            InstanceName.TryParse(name.Text, out var instance, out _)
                ? !IsUsable(instance.Api)
                : !IsUsable(name.Text) || !InstanceName.TryParse($"{name.Text}_0", out _, out _)
        )
            throw new SyntaxException(
                name,
                $"{name.Quoted} can't be the name of a service.",
                $"Use {NameRules.InWords}, and not the prefix 'crux.'."
            );
        if (HordeNames.HordeOf(name.Text).Length > 0)
            throw new SyntaxException(
                name,
                $"{name.Quoted} reads as the full name of a service in a horde.",
                "Use single dashes. To reach another horde, write: uses \"crux://HORDE/API\" as ADDRESS"
            );
        if (
            !InstanceName.TryParse(
                HordeNames.Qualify(tokens.Horde, instance?.ToString() ?? $"{name.Text}_0"),
                out var full,
                out _
            )
        )
            throw new SyntaxException(
                name,
                $"With its horde and its version, {name.Quoted} is longer than {NameRules.MaxLength} characters.",
                "Choose a shorter name."
            );
        return (full.Api, instance is null ? null : full);

        static bool IsUsable(string api) => NameRules.Holds(api) && !api.StartsWith("crux.", StringComparison.Ordinal);
    }

    public int Whole(int min, int max, string what, string example) =>
        Whole(tokens.Expect(TokenKind.Number, what, example), min, max, what);

    public static int Whole(Token number, int min, int max, string what) =>
        int.TryParse(number.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
        && value >= min
        && value <= max
            ? value
            : throw new SyntaxException(
                number,
                $"{number.Quoted} can't be {what}.",
                $"Write a whole number from {min} to {max}."
            );

    public TimeSpan Duration(TimeSpan min, TimeSpan max, string range)
    {
        var number = tokens.Expect(TokenKind.Number, "a duration", "30s");
        var text = number.Text + (TimeUnits.Any(tokens.Next.Is) ? tokens.Take().Text : "");
        if (!DurationText.TryParse(text, out var duration, out _))
            throw new SyntaxException(number, $"{number.Quoted} is not a duration.", $"Write {DurationText.InWords}.");
        return duration >= min && duration <= max
            ? duration
            : throw new SyntaxException(number, "This duration is out of range.", $"Write one {range}.");
    }

    /// <summary>A size with a unit, which may stand apart from its number.</summary>
    /// <param name="before">The words that may follow it.</param>
    public long Size(params string[] before)
    {
        var number = tokens.Expect(TokenKind.Number, "a size", "memory 128MiB");
        var hasUnit = char.IsAsciiLetter(number.Text[^1]);
        var isUnitNext = !hasUnit && tokens.Next.Kind == TokenKind.Word && !before.Any(tokens.Next.Is);
        return TryParseSize(number.Text + (isUnitNext ? tokens.Take().Text : ""))
            ?? throw new SyntaxException(
                number,
                $"{number.Quoted} is not a size.",
                "Write a number with a unit from K to T, such as 128MiB or 1.5GiB."
            );
    }

    /// <summary>K, Ki, KB and KiB all mean 1,024 bytes, as they do for Docker.</summary>
    public static long? TryParseSize(string text)
    {
        var isOneWordWithUnit = text.Any("KMGTkmgt".Contains) && !text.Any(char.IsWhiteSpace);
        return isOneWordWithUnit && SizeText.ParseBytes(text, isBinary: true) is <= MaxSizeBytes and var bytes
            ? bytes
            : null;
    }

    /// <summary>An IP address or a range in quotes, as a range in standard spelling.</summary>
    public string AddressRange(string example)
    {
        var token = tokens.Next;
        var text = PlainString("an address or a range in quotes", example).Trim();
        var isV6 = text.Contains(':', StringComparison.Ordinal);
        var range = text.Contains('/', StringComparison.Ordinal) ? text : $"{text}/{(isV6 ? 128 : 32)}";
        // The parser also takes short forms such as "10.1", which mean something else than they seem to.
        return (isV6 || text.Count(c => c == '.') == 3) && IPNetwork.TryParse(range, out var network)
            ? network.ToString()
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not an address or a range.",
                $"For example: {example}"
            );
    }

    /// <summary>A string without variables.</summary>
    public string PlainString(string what, string example)
    {
        var token = tokens.Next;
        var text = Template(what, example);
        return text.Parts.Any(part => part.IsVariable)
            ? throw new SyntaxException(
                token,
                "This string can't contain a variable.",
                "Write the text itself; $${ stands for a literal ${."
            )
            : string.Concat(text.Parts.Select(part => part.Text));
    }

    /// <summary>One word of a command. It may hold a secret only after the word <c>exposed</c>.</summary>
    public TemplateText Argument(string what, string example) =>
        Template(what, example, mayBeSecret: tokens.TryTake("exposed"));

    /// <summary>All strings up to the end of the line, a brace, or the word <c>every</c>.</summary>
    public List<TemplateText> Templates(string example)
    {
        var texts = new List<TemplateText>();
        while (!tokens.AtLineEnd && !tokens.Next.Is("}") && !CheckTimingParser.Words.Any(tokens.Next.Is))
            texts.Add(Argument("an argument in quotes", example));
        return texts;
    }

    /// <summary>The KEY of <c>manifest.KEY</c>, <c>secret.KEY</c> or <c>secret.SERVICE/KEY</c>.</summary>
    public static string KeyOf(string variable, Token place)
    {
        var key = variable.Split('.', 2)[1];
        if (
            variable.StartsWith(TemplateText.SecretPrefix, StringComparison.Ordinal)
            && key.Split('/', 2) is [var owner, var rest]
        )
        {
            if (
                !NameRules.Holds(owner)
                || owner.Contains("--", StringComparison.Ordinal)
                || InstanceName.TryParse(owner, out _, out _)
            )
                throw new SyntaxException(
                    place,
                    $"{place.Quoted} names no service.",
                    "Name an api of the same horde: ${secret.db1/password}"
                );
            key = rest;
        }
        return key.Length > 0 && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or ':')
            ? key
            : throw new SyntaxException(
                place,
                $"{place.Quoted} names no valid key.",
                "Use letters, digits, '_', '-', '.' and ':' after the dot."
            );
    }

    public TemplateText Template(string what, string example, bool mayBeSecret = false)
    {
        var token = tokens.Expect(TokenKind.String, what, example);
        var parts = new List<(string Text, bool IsVariable)>();
        var literal = new StringBuilder();
        var source = token.Text[..^1];
        for (var at = 1; at < source.Length; at++)
        {
            var rest = source.AsSpan(at);
            if (rest.StartsWith("$${", StringComparison.Ordinal))
            {
                literal.Append("${");
                at += 2;
            }
            else if (rest.StartsWith("${", StringComparison.Ordinal))
            {
                var variable = Variable(token, at, mayBeSecret);
                parts.AddRange([(literal.ToString(), false), (variable, true)]);
                literal.Clear();
                at += variable.Length + 2;
            }
            else
            {
                literal.Append(source[at] == '\\' ? Escaped(Part(token, at++, 2)) : source[at]);
            }
        }
        parts.Add((literal.ToString(), false));
        return new TemplateText(parts.FindAll(part => part.Text.Length > 0));
    }

    private string Variable(Token token, int at, bool mayBeSecret)
    {
        var end = token.Text.IndexOf('}', at);
        if (end < 0)
            throw new SyntaxException(
                Part(token, at, 2),
                "This variable has no closing brace.",
                "End it with }, or write $${ for a literal ${."
            );
        var name = token.Text[(at + 2)..end];
        var place = Part(token, at, end - at + 1);
        var isSecret = name.StartsWith(TemplateText.SecretPrefix, StringComparison.Ordinal);
        if (isSecret && !mayBeSecret)
            throw new SyntaxException(
                place,
                "A secret can't be used here: every user of a machine can read a command line.",
                $"Pass it in a template or in the environment: env PASSWORD = \"{place.Text}\""
            );
        if (isSecret || name.StartsWith(TemplateText.ManifestPrefix, StringComparison.Ordinal))
            _ = KeyOf(name, place);
        else if (name.StartsWith("port.", StringComparison.Ordinal))
            PortUses.Add(Part(token, at + "${port.".Length, name.Length - "port.".Length));
        else if (name.StartsWith("volume.", StringComparison.Ordinal))
            VolumeUses.Add(Part(token, at + "${volume.".Length, name.Length - "volume.".Length));
        else if (!Variables.Contains(name))
            throw new SyntaxException(
                place,
                $"There is no variable {place.Quoted}.",
                Spelling.Closest(name, Variables) is { } meant
                    ? $"Did you mean '${{{meant}}}'?"
                    : $"The variables are port.NAME, volume.NAME, manifest.KEY, secret.KEY, {string.Join(", ", Variables)}. Write $${{ for a literal ${{."
            );
        return name;
    }

    private static char Escaped(Token escape) =>
        escape.Text[1] switch
        {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            '"' or '\\' => escape.Text[1],
            _ => throw new SyntaxException(
                escape,
                $"{escape.Quoted} is not an escape.",
                "Write \\\\ for a backslash. The other escapes are \\\", \\n, \\r and \\t."
            ),
        };

    private static Token Part(Token token, int at, int length) =>
        new(TokenKind.Word, token.Text.Substring(at, length), token.Line, token.Column + at);
}
