using Crux.Contracts.Instances;
using Crux.Launcher.Networks;

namespace Crux.Launcher.Containers;

/// <summary>The text of the three files that Docker gives a container for names. It does no IO.</summary>
/// <remarks>Only the name server knows the other services, so the files need no change while the program runs, and it may edit them.</remarks>
/// <param name="network">Its private network; null on the machine's.</param>
internal sealed class DockerNameFiles(InstanceSpec spec, PrivateNetwork? network, string machineName)
{
    public const string HostNamePath = "/etc/hostname";

    private static readonly string[] Loopback =
    [
        "127.0.0.1\tlocalhost",
        "::1\tlocalhost ip6-localhost ip6-loopback",
        "fe00::0\tip6-localnet",
        "ff00::0\tip6-mcastprefix",
        "ff02::1\tip6-allnodes",
        "ff02::2\tip6-allrouters",
    ];

    // A sidecar has the names and the name servers of the instance whose network it shares.
    private readonly InstanceSpec _owner = network?.Owner ?? spec;

    public string HostName =>
        network is null && spec.HostName.Length == 0 ? machineName : NetworkLayout.HostNameOf(_owner);

    private ContainerSpec Settings => _owner.Container ?? new();

    /// <param name="machine">The lines of the machine's file.</param>
    public IEnumerable<string> Hosts(string[] machine)
    {
        var own = $"{network?.Address ?? System.Net.IPAddress.Loopback}";
        var node = network is null ? own : NetworkLayout.Node;
        // The first name of an address is what 'hostname -f' prints.
        var fullName = Settings.DomainName.Length > 0 ? $"{HostName}.{Settings.DomainName} {HostName}" : HostName;
        return
        [
            .. network is null && _owner.Hosts.Count + Settings.NodeNames.Count == 0 ? machine : Loopback,
            .. _owner.Hosts.Where(host => host.Address.Length > 0).Select(host => $"{host.Address}\t{host.Name}"),
            .. Settings.NodeNames.Select(name => $"{node}\t{name}"),
            .. network is null ? [] : new[] { $"{own}\t{fullName}" },
            .. _owner.Hosts.Where(host => host.Address.Length == 0).Select(host => $"{own}\t{host.Name}"),
        ];
    }

    /// <param name="machine">The lines of the machine's file.</param>
    public IEnumerable<string> Resolver(string[] machine)
    {
        var servers = OrMachines(Settings.NameServers, "nameserver");
        var domains = OrMachines(Settings.SearchDomains, "search", "domain").FindAll(domain => domain != ".");
        var options = OrMachines(Settings.ResolverOptions, "options");
        if (network is not null)
        {
            // The gateway asks the other servers, and can't reach one on the container's own loopback.
            servers = [NetworkLayout.Resolver, .. Settings.NameServers.Where(NetworkLayout.IsLocal)];
            // The name of a service then wins over a host of that name in a search domain, whatever the machine prefers.
            if (!Settings.ResolverOptions.Any(IsDots))
                options = [.. options.Where(option => !IsDots(option)), "ndots:0"];
        }
        return
        [
            .. servers.Select(server => $"nameserver {server}"),
            .. Line("search", domains),
            .. Line("options", options),
        ];

        List<string> OrMachines(IList<string> own, params string[] keys) =>
            own.Count > 0
                ? [.. own]
                :
                [
                    .. machine
                        .Select(NetworkLayout.WordsOf)
                        .Where(words => keys.Contains(words.FirstOrDefault()))
                        .SelectMany(words => words[1..]),
                ];
    }

    private static bool IsDots(string option) => option.StartsWith("ndots:", StringComparison.Ordinal);

    private static string[] Line(string key, List<string> words) =>
        words.Count > 0 ? [$"{key} {string.Join(' ', words)}"] : [];
}
