using System.Text.RegularExpressions;
using Crux.Compose.Reading;
using Crux.Khan;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Keeps the values of <c>.env</c> and of the shell out of <c>x-crux</c> and the routes, where the role <c>view</c> would read them.</summary>
/// <remarks>A route's host is public anyway, in the DNS and in its certificate. Outside quotes, khan takes only numbers and names.</remarks>
internal sealed class OuterValues(ComposeProject project)
{
    private const string PublicKey = "x-crux-public";

    private static readonly Regex HostOfRule = new(@"Host\([^()]*\)", RegexOptions.NonBacktracking);
    private static readonly Regex HostOfUrl = new("""^"?(https?://)?[^/?"]*""", RegexOptions.NonBacktracking);

    private readonly HashSet<string?> _public =
    [
        .. project.Root[PublicKey] is { } names ? LongForms.ListOf(names).AsList(PublicKey).Select(it => it.Text) : [],
    ];

    /// <summary>An item of a service's <c>x-crux</c>, in which such values of a variable or a file have become secrets.</summary>
    /// <exception cref="ComposeException">It has one elsewhere.</exception>
    public string Hide(Statement statement, Node item)
    {
        var text = item.AsPlain("x-crux");
        var parts = FindInKhan(item);
        var first = Lexer.Split(text.Trim())[0];
        var takesSecrets = first.Is("env") || (first.Is("file") && text.Contains('=', StringComparison.Ordinal));
        var value = takesSecrets ? StringsOf(text).LastOrDefault(it => it.Before.Is("=")) : default;
        var hidden = parts.FindAll(part =>
            value.Token is not null && part.Start > value.Start && part.End < value.Start + value.Token.Text.Length
        );
        Refuse(item, parts.Except(hidden));
        var secrets = hidden.ConvertAll(part =>
            statement.AddSecret(item, part.Variable, text[part.Start..part.End]).Trim('"')
        );
        var line = text;
        foreach (var (part, secret) in hidden.Zip(secrets).Reverse())
            line = line[..part.Start] + secret + line[part.End..];
        return line;
    }

    /// <summary>Checks an item of an <c>x-crux</c> that belongs to no service.</summary>
    public void CheckStatement(Node item) => Refuse(item, FindInKhan(item));

    /// <summary>Checks a label of Traefik whose value a route takes over.</summary>
    public void CheckLabel(string key, Node value)
    {
        var text = value.Text ?? "";
        IEnumerable<Match>? hosts = key.ToLowerInvariant().Split('.') switch
        {
            [_, "http", "routers", _, "rule"] => HostOfRule.Matches(text),
            [_, "http", "middlewares", _, "forwardauth", "address"] => [HostOfUrl.Match(text)],
            [_, "http", "middlewares", _, "headers" or "ipallowlist" or "ipwhitelist", ..] => [],
            [_, "http", "services", _, "loadbalancer", "sticky", "cookie", "name"] => [],
            _ => null,
        };
        if (hosts is not null)
            Refuse(value, PartsOf(value).Where(part => !hosts.Any(host => IsWithin(part, host.Index, host.Length))));
    }

    private static bool IsWithin(OuterPart part, int start, int length) =>
        part.Start >= start && part.End <= start + length;

    // Each with the token before it, and its place in the text.
    private static List<(Token Before, Token Token, int Start)> StringsOf(string text)
    {
        List<int> lineStarts = [0, .. text.Index().Where(it => it.Item == '\n').Select(it => it.Index + 1)];
        var tokens = Lexer.Split(text);
        return
        [
            .. from pair in tokens.Zip(tokens.Skip(1))
            where pair.Second.Kind is TokenKind.String or TokenKind.OpenString or TokenKind.Comment
            select (pair.First, pair.Second, lineStarts[pair.Second.Line - 1] + pair.Second.Column - 1),
        ];
    }

    private IEnumerable<OuterPart> PartsOf(Node value) =>
        value.OuterParts.Where(part => !_public.Contains(part.Variable));

    private List<OuterPart> FindInKhan(Node item)
    {
        if (item.OuterParts.Count == 0)
            return [];
        var strings = StringsOf(item.Text!);
        return [.. PartsOf(item).Where(part => strings.Exists(it => Exposes(it.Before, it.Token, it.Start, part)))];

        static bool Exposes(Token before, Token token, int start, OuterPart part)
        {
            var overlaps = part.Start < start + token.Text.Length && part.End > start;
            var hasHost = before.Is("route") || before.Is("redirect");
            return overlaps && !(hasHost && IsWithin(part, start, HostOfUrl.Match(token.Text).Length));
        }
    }

    private void Refuse(Node item, IEnumerable<OuterPart> parts)
    {
        if (parts.FirstOrDefault(it => !IsApplied(item, it)) is { Length: > 0 } part)
            throw new ComposeException(
                item.Place,
                "secret outside environment",
                $"The role 'view' could read the value of {part.Variable} here, and it comes from .env or the shell. "
                    + $"Pass it in 'environment'. If it is no secret, add at the top of the file: {PublicKey}: [{part.Variable}]"
            );
    }

    // It is readable already, and a refusal would not undo that.
    private bool IsApplied(Node item, OuterPart part) =>
        project.Stored is { Source: var source }
        && OuterVariables.ListGivenIn(source).Contains(part.Variable)
        && item.Text![part.Start..part.End]
            .Split(',', StringSplitOptions.TrimEntries)
            .All(piece =>
                source.Contains(piece, StringComparison.Ordinal)
                || source.Contains(KhanText.Quote(piece)[1..^1], StringComparison.Ordinal)
            );
}
