using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the block of one <c>route</c> line.</summary>
internal sealed class RouteOptionsParser(TokenReader tokens, RouteLine route)
{
    private const int MaxRanges = 256,
        MaxHeaders = 64,
        MaxNameLength = 100,
        MaxValueLength = 4_096,
        MaxCount = 1_000_000;
    private const string DefaultCookie = "crux-instance";

    private static readonly string[] Guards = ["allow", "limit", "password", "ask"];
    private static readonly string[] OfHttp = [.. Guards, "header", "strip", "sticky", "compress", "max-body", "guard"],
        OfRedirect = [.. Guards, "header", "guard"],
        OfTcp = ["allow", "limit", "proxy"];

    /// <summary>These say where a message ends, or concern only one connection.</summary>
    private static readonly string[] FramingHeaders =
    [
        "Connection",
        "Content-Length",
        "Keep-Alive",
        "TE",
        "Trailer",
        "Transfer-Encoding",
        "Upgrade",
    ];

    /// <summary>What Authelia and oauth2-proxy say about a user.</summary>
    private static readonly string[] UsualCopies =
    [
        "Remote-User",
        "Remote-Groups",
        "Remote-Name",
        "Remote-Email",
        "X-Auth-Request-User",
        "X-Auth-Request-Groups",
        "X-Auth-Request-Email",
        "X-Auth-Request-Preferred-Username",
    ];

    private readonly ValueParser _values = new(tokens);
    private readonly HashSet<string> _seen = [];
    private RouteOptions _options = route.Options;

    /// <param name="open">The brace, which has been taken.</param>
    public RouteLine Read(Token open)
    {
        for (tokens.SkipLineEnds(); !tokens.TryTake("}"); tokens.SkipLineEnds())
        {
            if (tokens.IsDone || ((string[])["run", "let", "once", "every", "route"]).Any(tokens.Next.Is))
            {
                tokens.Report(open, "This block is not closed.", "Add a line with } after its last option.");
                break;
            }
            if (!tokens.ReadLine(Option) && tokens.Next.Is("{"))
                tokens.Take();
        }
        return route with { Options = _options };
    }

    private static bool IsName(string text) =>
        text.Length is > 0 and <= MaxNameLength
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private void Option()
    {
        var word = tokens.Next;
        var (kind, words) = route switch
        {
            { TcpPort: > 0 } => ("a TCP route", OfTcp),
            { Options.Redirect.Length: > 0 } => ("a redirect", OfRedirect),
            _ => ("a route", OfHttp),
        };
        var name = Array.Find(words, tokens.TryTake)
            ?? throw tokens.Unexpected(
                $"an option of {kind} ({string.Join(", ", words)}) or '}}'",
                "limit 50 per second",
                words
            );
        if (!_seen.Add(name) && name is not ("allow" or "header"))
            throw new SyntaxException(word, $"The route already has '{name}'.", "Remove one of the two lines.");
        _options = name switch
        {
            "allow" => _options with { Allowed = Ranges() },
            "limit" => _options with { Limit = Limit() },
            "password" => _options with { PasswordSecret = Secret() },
            "ask" => _options with { Ask = Ask() },
            "header" => _options with { Headers = [.. _options.Headers, Header()] },
            "strip" when route.Path.Length == 0 => throw new SyntaxException(
                word,
                "This route has no path to strip.",
                "Give it one, as in \"shop.example/api\", or remove the line."
            ),
            "strip" => _options with { Strips = true },
            "guard" => WithPrefix(),
            "sticky" => _options with { StickyCookie = Cookie() },
            "compress" => _options with { Compresses = true },
            "max-body" => _options with { MaxBodyBytes = BodySize() },
            _ => _options with { ProxyVersion = ProxyVersion() },
        };
        if (!tokens.AtLineEnd && !tokens.Next.Is("}"))
            throw new SyntaxException(
                tokens.Next,
                $"Expected the end of the line, found {tokens.Next.Quoted}.",
                "Put each option on its own line."
            );
    }

    private RouteOptions WithPrefix()
    {
        tokens.Expect("prefix", "guard prefix");
        return _options with { GuardsPrefix = true };
    }

    // The strings of a line may have commas between them.
    private bool HasMoreStrings() => tokens.TryTake(",") || tokens.Next.Kind == TokenKind.String;

    private List<string> Ranges()
    {
        List<string> ranges = [.. _options.Allowed];
        do
        {
            if (ranges.Count == MaxRanges)
                throw new SyntaxException(
                    tokens.Next,
                    $"A route allows at most {MaxRanges} ranges.",
                    "Use wider ones."
                );
            ranges.Add(_values.AddressRange("allow \"10.0.0.0/8\", \"192.0.2.7\""));
        } while (HasMoreStrings());
        return ranges;
    }

    private (double PerSecond, int Burst) Limit()
    {
        const string Line = "limit 50 per second burst 100";
        var count = _values.Whole(1, MaxCount, "a number of requests", Line);
        tokens.Expect("per", Line);
        var period =
            tokens.TryTake("second") ? TimeSpan.FromSeconds(1)
            : tokens.TryTake("minute") ? TimeSpan.FromMinutes(1)
            : tokens.TryTake("hour") ? TimeSpan.FromHours(1)
            : tokens.Next.Kind == TokenKind.Number
                ? _values.Duration(TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1), "from 1ms to 1d")
            : throw tokens.Unexpected("'second', 'minute', 'hour' or a duration", Line, "second", "minute", "hour");
        var burst = tokens.TryTake("burst") ? _values.Whole(1, MaxCount, "a number of requests", Line) : count;
        return (count / period.TotalSeconds, burst);
    }

    private string Secret()
    {
        const string Line = "password \"${secret.admins}\"";
        var token = tokens.Next;
        var parts = _values.Template("a secret in quotes", Line, mayBeSecret: true).Parts;
        return parts is [(var name, true)] && name.StartsWith(TemplateText.SecretPrefix, StringComparison.Ordinal)
            ? name[TemplateText.SecretPrefix.Length..]
            : throw new SyntaxException(
                token,
                "'password' takes one secret, because everybody who may view the flock can read a list.",
                $"Store the lines of an htpasswd file with 'crux secret set', and write: {Line}"
            );
    }

    private AskLine Ask()
    {
        const string Line = "ask login1 \"/verify\" to http copy \"Remote-User\"";
        var service = _values.ServiceName(Line).Api;
        var token = tokens.Next;
        var target = _values.PlainString("a path in quotes", Line);
        if (target is not ['/', ..] || target.Length > MaxValueLength || target.Any(c => c is <= ' ' or > '~' or '#'))
            throw new SyntaxException(
                token,
                $"{token.Quoted} is not the path of a URL.",
                "Start it with /, and percent-encode spaces and characters outside ASCII."
            );
        var port = tokens.TryTake("to") ? tokens.Expect(TokenKind.Word, "the name of a port", Line).Text : "";
        if (!tokens.TryTake("copy"))
            return new(service, target, port, UsualCopies);
        List<string> copied = [];
        do copied.Add(HeaderName(Line, copied.Count));
        while (HasMoreStrings());
        return new(service, target, port, copied);
    }

    private (string, string, bool) Header()
    {
        const string Line = "header \"X-Frame-Options\" = \"DENY\"";
        var isOfRequest = tokens.TryTake("request");
        var nameToken = tokens.Next;
        var name = HeaderName(Line, _options.Headers.Count);
        if (
            _options.Headers.Any(other =>
                other.IsOfRequest == isOfRequest && other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            )
        )
            throw new SyntaxException(nameToken, "The route already sets this header.", "Remove one of the two lines.");
        tokens.Expect("=", Line);
        var token = tokens.Next;
        var value = _values.PlainString("a value in quotes", Line).Trim(' ');
        if (value.Length > MaxValueLength || value.Any(c => c is < ' ' or > '~'))
            throw new SyntaxException(
                token,
                $"{token.Quoted} can't be the value of a header.",
                $"Write up to {MaxValueLength} characters of ASCII, without a line break."
            );
        return (name, value, isOfRequest);
    }

    private string HeaderName(string example, int count)
    {
        var token = tokens.Next;
        var name = _values.PlainString("the name of a header in quotes", example);
        if (count == MaxHeaders)
            throw new SyntaxException(token, $"A route names at most {MaxHeaders} headers.", "Remove some.");
        if (!IsName(name))
            throw new SyntaxException(token, $"{token.Quoted} is not the name of a header.", $"For example: {example}");
        if (FramingHeaders.Contains(name, StringComparer.OrdinalIgnoreCase))
            throw new SyntaxException(token, $"The ingress sets {name} itself.", "Remove it.");
        return name;
    }

    private string Cookie()
    {
        const string Line = "sticky \"shop-server\"";
        var token = tokens.Next;
        var name = token.Kind == TokenKind.String ? _values.PlainString("a name in quotes", Line) : DefaultCookie;
        return IsName(name)
            ? name
            : throw new SyntaxException(token, $"{token.Quoted} is not the name of a cookie.", $"For example: {Line}");
    }

    private long BodySize()
    {
        var token = tokens.Next;
        var bytes = _values.Size();
        return bytes > 0
            ? bytes
            : throw new SyntaxException(token, "That would refuse every body.", "For no limit, remove the line.");
    }

    private int ProxyVersion()
    {
        tokens.Expect("protocol", "proxy protocol v2");
        if (tokens.TryTake("v1"))
            return 1;
        tokens.TryTake("v2");
        return 2;
    }
}
