using System.Collections.Frozen;

namespace Crux.Ingress.Forwarding;

/// <summary>The headers that concern one connection, and so are not passed on.</summary>
internal static class HopHeaders
{
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Connection",
        "Keep-Alive",
        "Proxy-Connection",
        "Transfer-Encoding",
        "TE",
        "Upgrade",
        "HTTP2-Settings"
    );

    public static bool Contains(string name) => Names.Contains(name);
}
