namespace Crux.Khan.Model;

/// <summary>What a block says about the program's network.</summary>
public sealed record NetworkSettings
{
    /// <summary>The settings of a block that says nothing.</summary>
    public static NetworkSettings Default { get; } = new();

    /// <summary>Whether each instance has a network namespace of its own.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether the block says <c>network host</c>.</summary>
    public bool AsksForHost { get; init; }

    /// <summary>Whether the closed defaults apply: see <c>ListBody.confined</c>. No line says this.</summary>
    public bool IsConfined { get; init; }

    /// <summary>Whether it may connect to 169.254.0.0/16, where clouds hand out the machine's credentials.</summary>
    public bool ReachesLinkLocal { get; init; }

    /// <summary>One for each <c>port</c> line with <c>udp</c> or <c>publish</c>.</summary>
    public IReadOnlyList<PortOptions> Ports { get; init; } = [];

    /// <summary>Host names that lead to other services.</summary>
    public IReadOnlyList<(string Service, string Name)> Names { get; init; } = [];

    /// <summary>The networks of its list that it is in. <see cref="ListNetworks"/> gives the names that follow from them.</summary>
    public IReadOnlyList<JoinLine> Joins { get; init; } = [];

    /// <summary>Whether <c>uses</c> reaches every TCP port, declared or not.</summary>
    public bool HasAllPorts { get; init; }

    /// <summary>Whether it may connect only through <c>uses</c>.</summary>
    public bool IsOutboundOff { get; init; }

    /// <summary>A container's host name; empty for the default.</summary>
    public string HostName { get; init; } = "";

    /// <summary>Further lines of <c>/etc/hosts</c>. The empty address is the instance's own.</summary>
    public IReadOnlyList<(string Name, string Address)> Hosts { get; init; } = [];

    /// <summary>How long open connections may delay the stop signal; null if the block does not say.</summary>
    public TimeSpan? DrainWithin { get; init; }

    /// <summary>The options of a port; null if its line has none.</summary>
    public PortOptions? OptionsOf(string port) => Ports.FirstOrDefault(options => options.Name == port);
}
