using System.Net;
using Crux.Ingress.Policies;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Serving;

/// <summary>Tells a service who its client is. Only a listed load balancer is believed about that. It does no IO.</summary>
internal sealed class ForwardedHeaders(IEnumerable<string> proxies)
{
    private const string For = "X-Forwarded-For",
        Scheme = "X-Forwarded-Proto",
        Host = "X-Forwarded-Host",
        Real = "X-Real-IP";

    private readonly AddressRanges _proxies = new(proxies);

    public bool IsProxy(IPAddress address) => _proxies.Contains(address);

    /// <summary>Replaces what the request says of its origin.</summary>
    /// <param name="peer">The other end of its connection.</param>
    /// <param name="peerText">The same as text.</param>
    /// <returns>The client's address, and whether the client has used TLS.</returns>
    public (string Client, bool IsSecure) Rewrite(
        IHeaderDictionary headers,
        IPAddress peer,
        string peerText,
        bool isTls
    )
    {
        var (client, isSecure) = (peerText, isTls);
        if (IsProxy(peer))
        {
            client = FindClient(headers[For].ToString()) ?? client;
            var said = headers[Scheme].ToString().Split(',')[^1].Trim();
            isSecure = said.Length == 0 ? isTls : said.Equals("https", StringComparison.OrdinalIgnoreCase);
        }
        List<string>? claims = null;
        foreach (var (name, _) in headers)
        {
            if (IsClaim(name))
                (claims ??= []).Add(name);
        }
        claims?.ForEach(name => headers.Remove(name));
        headers[For] = client;
        headers[Real] = client;
        headers[Scheme] = isSecure ? "https" : "http";
        headers[Host] = headers.Host;
        return (client, isSecure);
    }

    // CGI and its heirs read '_' as '-'. They also turn "Proxy" into the variable that names an outbound proxy.
    private static bool IsClaim(string name)
    {
        if (name is not [('x' or 'X' or 'f' or 'F' or 'p' or 'P'), ..])
            return false;
        var text = name.Replace('_', '-');
        return text.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
            || text.Equals(Real, StringComparison.OrdinalIgnoreCase)
            || text.Equals("Forwarded", StringComparison.OrdinalIgnoreCase)
            || text.Equals("Proxy", StringComparison.OrdinalIgnoreCase);
    }

    // From the right, because the client writes the left part itself.
    private string? FindClient(string chain)
    {
        string? client = null;
        foreach (var part in chain.Split(',', StringSplitOptions.TrimEntries).Reverse())
        {
            if (!IPEndPoint.TryParse(part, out var hop))
                break;
            client = $"{hop.Address}";
            if (!IsProxy(hop.Address))
                break;
        }
        return client;
    }
}
