using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads a <c>route</c> line.</summary>
/// <param name="values">The block's, which checks the names of ports.</param>
internal sealed class RouteParser(TokenReader tokens, ValueParser values)
{
    private const int MaxRoutes = 1_000,
        MaxPathLength = 200;
    private const string Example = "route \"shop.example/api\" to http";
    private const string Plain = "http://",
        Secure = "https://";

    public ProgramSettings Read(ProgramSettings program)
    {
        var token = tokens.Next;
        var text = values.PlainString("a host name in quotes", Example).Trim();
        if (program.IsJob)
            throw new SyntaxException(
                token,
                "A job has no route.",
                "Remove the line, or start the statement with 'run'."
            );
        var isPlain = text.StartsWith(Plain, StringComparison.OrdinalIgnoreCase);
        text = text[
            (
                isPlain ? Plain.Length
                : text.StartsWith(Secure, StringComparison.OrdinalIgnoreCase) ? Secure.Length
                : 0
            )..
        ];
        var slash = text.IndexOf('/', StringComparison.Ordinal) is >= 0 and var found ? found : text.Length;
        var route = new RouteLine(Host(token, text[..slash]), Path(token, text[slash..]), isPlain, Port());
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

    private string Port()
    {
        if (!tokens.TryTake("to"))
            return "";
        values.PortUses.Add(tokens.Expect(TokenKind.Word, "the name of a port", Example));
        return values.PortUses[^1].Text;
    }
}
