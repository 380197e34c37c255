using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the <c>ingress</c> statement of a list.</summary>
internal sealed class IngressParser(TokenReader tokens, ExpressionParser expressions)
{
    private const int MaxProxies = 64,
        MaxTextLength = 200;
    private const string Example = "ingress on label(edge)";

    private static readonly string[] Words = ["address", "port", "acme", "dns", "email", "proxy", "timeout"];

    private readonly ValueParser _values = new(tokens);
    private Token? _first;

    /// <summary>Null if the list has none.</summary>
    public IngressSettings? Settings { get; private set; }

    /// <summary>Reads the statement at which the tokens stand.</summary>
    public void Read()
    {
        var start = tokens.Position;
        var word = tokens.Take();
        if (_first is not null)
            tokens.Report(
                word,
                $"Line {_first.Line} already has an 'ingress' statement.",
                "Keep one, and join the sets with 'or'."
            );
        if (tokens.Horde.Length > 0)
            tokens.Report(
                word,
                "A horde's list can't have an 'ingress' statement.",
                "Its routes use the flock's ingress. Remove the statement."
            );
        _first = word;
        var settings = new IngressSettings(new NodeSet.All());
        tokens.ReadLine(() => settings = new(Head()));
        tokens.SkipLineEnds();
        if (tokens.Next.Is("{"))
            settings = Block(settings);
        if (settings.HttpPort == settings.HttpsPort)
            tokens.Report(word, $"Both ports of the ingress are {settings.HttpPort}.", "Give each its own number.");
        Settings = settings with { Lines = tokens.LinesSince(start) };
    }

    /// <summary>Call it once named sets have their definitions.</summary>
    public void Check()
    {
        var parts = new Service { Name = "", On = Settings?.On }.Sets();
        if (
            _first is not null
            && tokens.Errors.Count == 0
            && parts.Any(set => set is NodeSet.NodesOf or NodeSet.Comparison { ManifestKey: not null })
        )
            tokens.Report(
                _first,
                "The nodes of the ingress can't depend on a service or a manifest.",
                $"Use attributes: {Example}"
            );
    }

    private NodeSet Head()
    {
        tokens.Expect("on", Example);
        var set = expressions.Set();
        return tokens.AtLineEnd || tokens.Next.Is("{")
            ? set
            : throw tokens.Unexpected("'and', 'or' or '{'", Example, "and", "or");
    }

    private IngressSettings Block(IngressSettings settings)
    {
        var open = tokens.Take();
        var seen = new HashSet<string>();
        for (tokens.SkipLineEnds(); !tokens.TryTake("}"); tokens.SkipLineEnds())
        {
            if (
                tokens.IsDone
                || tokens.Next.Is("run")
                || tokens.Next.Is("let")
                || tokens.Next.Is("once")
                || tokens.Next.Is("every")
            )
            {
                tokens.Report(open, "This block is not closed.", "Add a line with } after its last setting.");
                break;
            }
            if (!tokens.ReadLine(() => settings = Setting(settings, seen)) && tokens.Next.Is("{"))
                tokens.Take();
        }
        return settings;
    }

    private IngressSettings Setting(IngressSettings settings, HashSet<string> seen)
    {
        var word = tokens.Next;
        var name = Array.Find(Words, tokens.TryTake)
            ?? throw tokens.Unexpected($"a setting ({string.Join(", ", Words)}) or '}}'", "port https = 8443", Words);
        if (name == "port")
            name = Array.Find(["http", "https"], tokens.TryTake)
                ?? throw tokens.Unexpected("'http' or 'https'", "port https = 8443", "http", "https");
        if (!seen.Add(name) && name is not ("proxy" or "address"))
            throw new SyntaxException(word, "The block already has this setting.", "Remove one of the two lines.");
        settings = name switch
        {
            "http" => settings with { HttpPort = Port() },
            "https" => settings with { HttpsPort = Port() },
            "address" => settings with { Addresses = [.. settings.Addresses, Address(settings)] },
            "acme" => settings with { Acme = Acme() },
            "dns" => settings with { Dns = Dns() },
            "email" => settings with { Email = Email() },
            "proxy" => WithProxy(settings),
            _ => settings with
            {
                Timeout = _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), "from 1s to 1d"),
            },
        };
        return tokens.AtLineEnd || tokens.Next.Is("}")
            ? settings
            : throw new SyntaxException(
                tokens.Next,
                $"Expected the end of the line, found {tokens.Next.Quoted}.",
                "Put each setting on its own line."
            );
    }

    private int Port()
    {
        tokens.TryTake("=");
        return _values.Whole(1, ushort.MaxValue, "a port number", "port https = 8443");
    }

    private string Address(IngressSettings settings)
    {
        const string Line = "address \"10.0.0.100\"";
        var (token, text) = (tokens.Next, _values.PlainString("an IP address in quotes", Line));
        if (SharedAddressRules.Read(text) is not { } address)
            throw new SyntaxException(
                token,
                $"{token.Quoted} is not an IP address that a node can hold.",
                $"Write a free address of the nodes' network, without a prefix length or a port: {Line}"
            );
        if (settings.Addresses.Contains($"{address}"))
            throw new SyntaxException(token, "The block already has this address.", "Remove one of the two lines.");
        if (settings.Addresses.Count == SharedAddressRules.MaxAddresses)
            throw new SyntaxException(
                token,
                $"The block has at most {SharedAddressRules.MaxAddresses} 'address' lines.",
                "All routes are served at each address, so one of IPv4 and one of IPv6 are usually enough."
            );
        return $"{address}";
    }

    private string Acme()
    {
        const string Line = "acme \"https://acme.example/directory\"";
        var (token, text) = (tokens.Next, _values.PlainString("a URL in quotes", Line));
        return
            text.Length <= MaxTextLength
            && Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url is { Scheme: "https", UserInfo: "" }
            ? url.AbsoluteUri
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not the https URL of an ACME directory.",
                $"For example: {Line}"
            );
    }

    // It becomes an argument of the ACME client.
    private string Dns()
    {
        const string Line = "dns \"cloudflare\"";
        var (token, text) = (tokens.Next, _values.PlainString("the code of a DNS provider in quotes", Line));
        if (text is "exec" or "manual")
            throw new SyntaxException(
                token,
                $"The provider {token.Quoted} needs a program or a person on the node.",
                "For a DNS host that lego does not know, use \"rfc2136\", \"acme-dns\" or \"httpreq\"."
            );
        return
            text.Length is > 0 and <= MaxTextLength
            && text.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            ? text
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not the code of a DNS provider.",
                $"'lego dnshelp' lists them. For example: {Line}"
            );
    }

    // It becomes an argument and a file name of the ACME client.
    private string Email()
    {
        const string Line = "email \"ops@shop.example\"";
        var (token, text) = (tokens.Next, _values.PlainString("an address in quotes", Line));
        var isValid =
            text.Length <= MaxTextLength
            && text.Split('@') is [[var first, ..] user, var host]
            && char.IsAsciiLetterOrDigit(first)
            && user.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '+' or '-')
            && HostNames.TryNormalize(host, out var name)
            && name[0] != '*'
            && host.All(char.IsAscii);
        return isValid
            ? text
            : throw new SyntaxException(token, $"{token.Quoted} is not an email address.", $"For example: {Line}");
    }

    private IngressSettings WithProxy(IngressSettings settings)
    {
        var token = tokens.Next;
        var range = _values.AddressRange("proxy \"10.0.0.0/24\"");
        if (settings.Proxies.Count + settings.ProtocolProxies.Count == MaxProxies)
            throw new SyntaxException(token, $"The block has at most {MaxProxies} 'proxy' lines.", "Use wider ranges.");
        if (tokens.TryTake("protocol"))
            return settings with { ProtocolProxies = [.. settings.ProtocolProxies, range] };
        return settings with { Proxies = [.. settings.Proxies, range] };
    }
}
