namespace Crux.Khan.Model;

/// <summary>The <c>ingress</c> statement: which nodes serve the routes, and how.</summary>
/// <param name="On">It depends on attributes alone.</param>
public sealed record IngressSettings(NodeSet On)
{
    /// <summary>The port without TLS.</summary>
    public int HttpPort { get; init; } = 80;

    /// <summary>The port with TLS.</summary>
    public int HttpsPort { get; init; } = 443;

    /// <summary>The URL of an ACME directory; empty for the default.</summary>
    public string Acme { get; init; } = "";

    /// <summary>The contact of the ACME account; may be empty.</summary>
    public string Email { get; init; } = "";

    /// <summary>The code of lego's provider for the DNS challenge; empty for the HTTP challenge.</summary>
    public string Dns { get; init; } = "";

    /// <summary>The load balancers whose <c>X-Forwarded-</c> headers are believed, as ranges such as <c>10.0.0.0/8</c>.</summary>
    public IReadOnlyList<string> Proxies { get; init; } = [];

    /// <summary>The load balancers that begin each connection with a header of the PROXY protocol, in the same form.</summary>
    public IReadOnlyList<string> ProtocolProxies { get; init; } = [];

    /// <summary>The IP addresses of which each is held by one ingress node at a time, in standard spelling.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>How long an ordinary request may move no byte.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The statement with standard spacing and no comments, one entry for each line.</summary>
    public IReadOnlyList<string> Lines { get; init; } = [];

    /// <summary>Whether a node is in <see cref="On"/>. A drain does not matter.</summary>
    public bool Includes(Planning.PlanNode node) => NodeFilter.Matches(On, node.ValueOf);
}
