using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads a <c>route</c> line.</summary>
/// <param name="values">The block's, which checks the names of ports.</param>
internal sealed class RouteParser(TokenReader tokens, ValueParser values)
{
    private const int MaxRoutes = 1_000,
        MaxPathLength = 200,
        FlockPort = 23123,
        TunnelPort = 23124;
    private const string Example = "route \"shop.example/api\" to http";
    private const string Plain = "http://",
        Secure = "https://";

    public ProgramSettings Read(ProgramSettings program)
    {
        var token = tokens.Next;
        if (program.IsJob)
            throw new SyntaxException(
                token,
                "A job has no route.",
                "Remove the line, or start the statement with 'run'."
            );
        var route = tokens.TryTake("tcp") ? TcpRoute() : HttpRoute();
        if (tokens.TryTakeBlockStart() is { } open)
            route = new RouteOptionsParser(tokens, route).Read(open);
        return Add(token, route, program);
    }

    /// <summary>Skips the block of a line that was refused, so that its lines give no further errors.</summary>
    public void SkipBlock()
    {
        for (var depth = 0; !tokens.IsDone; )
        {
            var token = tokens.Take();
            depth += token.Is("{") ? 1 : 0;
            depth -= token.Is("}") ? 1 : 0;
            if (depth == 0)
                return;
        }
    }

    /// <summary>Reports what only the whole block shows.</summary>
    public void Check(ProgramSettings program)
    {
        foreach (
            var port in program
                .Routes.Select(route => route.Port)
                .Distinct()
                .Where(port => program.Network.OptionsOf(port) is { IsUdp: true })
        )
            tokens.Report(
                values.PortUses.Last(use => use.Text == port),
                "A route can't lead to a UDP port.",
                "Name a TCP port."
            );
    }

    private static ProgramSettings Add(Token token, RouteLine route, ProgramSettings program)
    {
        if (program.Routes.Any(other => (other.Host, other.Path) == (route.Host, route.Path)))
            throw new SyntaxException(
                token,
                $"The block already has a route for {route.Host}{route.Path}.",
                "Remove one of the two lines."
            );
        return program.Routes.Count < MaxRoutes
            ? program with
            {
                Routes = [.. program.Routes, route],
            }
            : throw new SyntaxException(
                token,
                $"A block has at most {MaxRoutes} routes.",
                "Use a wildcard, such as \"*.shop.example\"."
            );
    }

    private static string WithoutScheme(string text, out bool isPlain)
    {
        isPlain = text.StartsWith(Plain, StringComparison.OrdinalIgnoreCase);
        if (isPlain)
            return text[Plain.Length..];
        return text.StartsWith(Secure, StringComparison.OrdinalIgnoreCase) ? text[Secure.Length..] : text;
    }

    private static int EndOfHost(string text) =>
        text.IndexOf('/', StringComparison.Ordinal) is >= 0 and var slash ? slash : text.Length;

    private static string Host(Token token, string text)
    {
        if (text.Contains(':', StringComparison.Ordinal))
            throw new SyntaxException(
                token,
                "A route has no port, and no scheme but http:// or https://.",
                "The 'ingress' statement sets the ports."
            );
        return HostNames.TryNormalize(text, out var host)
            ? host
            : throw new SyntaxException(
                token,
                $"{token.Quoted} does not start with a host name.",
                "Write one such as shop.example or *.shop.example."
            );
    }

    private static string Path(Token token, string text)
    {
        var path = text.TrimEnd('/');
        var hasBadSegment = path.Split('/').Skip(1).Any(segment => segment is "" or "." or "..");
        if (
            path.Length > MaxPathLength
            || hasBadSegment
            || path.Any(c => char.IsControl(c) || c is '?' or '#' or '*' or '%')
        )
        {
            var advice =
                $"Write a prefix such as /api, of up to {MaxPathLength} characters, without * ? # % or '..'. It covers all below it.";
            throw new SyntaxException(token, $"The path of {token.Quoted} can't be used.", advice);
        }
        return path;
    }

    private RouteLine HttpRoute()
    {
        var token = tokens.Next;
        var text = WithoutScheme(values.PlainString("a host name in quotes", Example).Trim(), out var isPlain);
        var slash = EndOfHost(text);
        var route = new RouteLine(Host(token, text[..slash]), Path(token, text[slash..]), isPlain, "");
        if (tokens.TryTake("redirect"))
            return route with
            {
                Options = new() { Redirect = Redirect(route), IsTemporary = tokens.TryTake("temporary") },
            };
        return route with { Port = Port() };
    }

    private RouteLine TcpRoute()
    {
        const string Line = "route tcp 1883 to mqtt";
        var token = tokens.Next;
        var number = values.Whole(1, ushort.MaxValue, "a port number", Line);
        if (tokens.Horde.Length > 0)
            throw new SyntaxException(
                token,
                "A horde's list can't open a port of the ingress nodes.",
                "Publish the port on the service's own nodes, or run the service in a list of the flock."
            );
        if (number is FlockPort or TunnelPort)
            throw new SyntaxException(token, $"Crux itself has port {number} on every node.", "Choose another.");
        if (!tokens.Next.Is("to"))
            throw tokens.Unexpected("'to' and the name of a port", Line, "to");
        return RouteLine.OfTcp(number, Port());
    }

    private string Redirect(RouteLine route)
    {
        const string Line = "route \"www.shop.example\" redirect \"shop.example\"";
        var token = tokens.Next;
        var text = WithoutScheme(values.PlainString("a host name in quotes", Line).Trim(), out var isPlain);
        var slash = EndOfHost(text);
        var authority = text[..slash].Split(':', 2);
        var port = authority is [_, var digits] ? $":{digits}" : "";
        var isPortValid = port.Length == 0 || (port[1..].All(char.IsAsciiDigit) && ushort.TryParse(port[1..], out _));
        if (!HostNames.TryNormalize(authority[0], out var host) || host[0] == '*' || !isPortValid)
            throw new SyntaxException(token, $"{token.Quoted} is no place to redirect to.", $"For example: {Line}");
        var hasPath = slash < text.Length;
        var path = Path(token, text[slash..]);
        var isBelowRoute = !hasPath || $"{path}/".StartsWith($"{route.Path}/", StringComparison.Ordinal);
        if (host == route.Host && port.Length == 0 && isBelowRoute)
            throw new SyntaxException(token, "This route would redirect to itself.", "Name another host or path.");
        var escaped = string.Join('/', path.Split('/').Select(Uri.EscapeDataString));
        return $"{(isPlain ? Plain : Secure)}{host}{port}{(hasPath && path.Length == 0 ? "/" : escaped)}";
    }

    private string Port()
    {
        if (!tokens.TryTake("to"))
            return "";
        values.PortUses.Add(tokens.Expect(TokenKind.Word, "the name of a port", Example));
        return values.PortUses[^1].Text;
    }
}
