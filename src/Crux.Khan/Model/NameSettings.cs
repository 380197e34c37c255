namespace Crux.Khan.Model;

/// <summary>The <c>dns</c>, <c>domainname</c> and <c>host-gateway</c> lines of a container.</summary>
public sealed record NameSettings
{
    /// <summary>The addresses of its name servers; empty for the node's.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>Empty for the node's.</summary>
    public IReadOnlyList<string> SearchDomains { get; init; } = [];

    /// <summary>As in <c>resolv.conf</c>; empty for the node's.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>What follows its host name in its full name.</summary>
    public string Domain { get; init; } = "";

    /// <summary>Host names that lead to its node.</summary>
    public IReadOnlyList<string> OfNode { get; init; } = [];
}
