using System.Net;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>The addresses and names inside a private network. It does no IO.</summary>
public static class NetworkLayout
{
    /// <summary>The one interface of a private network.</summary>
    public const string Interface = "eth0";

    /// <summary>The next hop of every instance. No interface has this address; it is also the source of calls from the node's loopback.</summary>
    public const string NextHop = "169.254.1.1";

    /// <summary>The node's router. It is the source of ICMP errors, and of a call that returns to its caller.</summary>
    public const string Router = "169.254.1.3";

    /// <summary>The node, for a container with <c>host-gateway</c>. It reaches what listens on all addresses, and not the node's loopback.</summary>
    public const string Node = "169.254.1.2";

    /// <summary>Clouds hand out a machine's credentials at such an address.</summary>
    public const string LinkLocal = "169.254.0.0/16";

    /// <summary>The name server. Docker's has the same address, which some images rely on.</summary>
    public const string Resolver = "127.0.0.11";

    /// <summary>The port that the gateway really has at <see cref="Resolver"/> and <see cref="Router"/>.</summary>
    /// <remarks>No protocol uses it, so programs may listen on any other.</remarks>
    public const int GatewayPort = 4;

    /// <summary>The names of an instance's <c>uses</c>, each with the address that it resolves to.</summary>
    /// <remarks>Its own service's names mean itself, because programs such as Kafka and ZooKeeper bind to them. A one-off command calls the service.</remarks>
    public static IEnumerable<(UseSpec Use, uint Address)> NamesOf(InstanceSpec spec)
    {
        var hasOwnNames = !ProxiedNames.ApplyTo(spec) && !spec.OneOff;
        var self = hasOwnNames ? HordeNames.LocalOf(InstanceName.Parse(spec.Instance).Api) : null;
        return NamePlaces.Of(spec).Select(it => it.Use.Service == self ? (it.Use, Ipv4.Parse(spec.Address)) : it);
    }

    /// <summary>The <c>uses</c> to which a connection to <paramref name="destination"/> belongs; null if there is none.</summary>
    public static UseSpec? UseAt(InstanceSpec spec, NetAddress destination) =>
        spec.Uses.FirstOrDefault(use => use.Address.Length > 0 && use.Address == destination.ToString())
        ?? NamePlaces.Of(spec).FirstOrDefault(it => it.Address == destination.V4Bits).Use;

    /// <summary>Whether an address means the caller's own machine, or is no address.</summary>
    public static bool IsLocal(string text)
    {
        if (!IPAddress.TryParse(text, out var parsed))
            return true;
        var address = parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed;
        return IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }

    public static bool ReachesLinkLocal(InstanceSpec spec) => !spec.Confined || spec.LinkLocal;

    /// <summary>The host name of a container.</summary>
    public static string HostNameOf(InstanceSpec spec) =>
        spec.HostName.Length > 0 ? spec.HostName : InstanceNameOf(spec);

    /// <summary>The name by which its callers know this one instance, such as <c>shop-app-0</c>.</summary>
    public static string InstanceNameOf(InstanceSpec spec)
    {
        const int MaxApiLength = 50;
        var api = HordeNames.LocalOf(InstanceName.Parse(spec.Instance).Api);
        return $"{string.Concat(api.Take(MaxApiLength).Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-'))}-{spec.Index}";
    }

    /// <summary>The instance's <c>/etc/hosts</c>: its own names, then the machine's lines that name none of them.</summary>
    public static string Hosts(InstanceSpec spec, string hostName, string address, IEnumerable<string> machine)
    {
        var own = NamesOf(spec).Select(it => (Address: Ipv4.Format(it.Address), it.Use.Name)).ToList();
        own.AddRange(spec.Hosts.Select(host => (host.Address.Length > 0 ? host.Address : address, host.Name)));
        if (own.TrueForAll(it => it.Name != hostName) && hostName != "localhost")
            own.Add((address, hostName));
        var names = own.Select(it => it.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var others = machine.Where(line => !WordsOf(line).Any(names.Contains));
        string[] lines = ["127.0.0.1 localhost", .. own.Distinct().Select(it => $"{it.Address} {it.Name}"), .. others];
        return string.Join('\n', lines) + '\n';
    }

    /// <summary>The instance's <c>/etc/resolv.conf</c>: the machine's, with the gateway as the only server.</summary>
    /// <remarks>The last option counts. With it, the name of a service wins over a host of that name in a search domain.</remarks>
    public static string ResolverSettings(IEnumerable<string> machine) =>
        string.Join(
            '\n',
            machine
                .Where(line => WordsOf(line) is ["search" or "domain" or "options", ..])
                .Prepend($"nameserver {Resolver}")
                .Append("options ndots:0")
        ) + '\n';

    /// <summary>The words of a line of these two files, without its comment.</summary>
    public static string[] WordsOf(string line) =>
        line.Split('#')[0].Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
}
