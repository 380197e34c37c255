using System.Net;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>ports</c> and <c>expose</c>. Neighbouring ports become one range.</summary>
internal static class PortTranslator
{
    /// <summary>Four times what khan allows, because a service with only internal networks leaves most of its ports out.</summary>
    private const int MaxRuns = 256;

    public static void Translate(Statement statement)
    {
        var service = statement.Service;
        if (statement.IsOnHostNetwork || statement.NetworkOwner != statement)
        {
            foreach (var key in new[] { "ports", "expose" }.Where(key => service.TakeAll(key) is { Items.Count: > 0 }))
                statement.Note(
                    service[key]!,
                    key,
                    $"'{key}' is ignored, because the service has no network of its own."
                );
            return;
        }
        var runs = new List<PortRun>();
        statement.WithEach("ports", port => AddPublished(statement, port, runs));
        if (statement.IsInternal && runs.Count > 0)
        {
            statement.Note(
                runs[0].At,
                "ports",
                "No port is published, as with Docker, because the service has no network that leads outside."
            );
            var inner = runs.Where(run => run is { IsUdp: false, Count: 1 }).DistinctBy(run => run.Inside);
            runs = [.. inner.Select(run => run with { Outside = null, Address = "" })];
        }
        statement.WithEach("expose", port => AddExposed(statement, port, runs));
        var names = new HashSet<string>();
        foreach (var run in runs)
        {
            var name = $"{(run.IsUdp ? "udp" : "tcp")}{run.Inside}";
            while (!names.Add(name))
                name += "b";
            if (!run.IsUdp)
                statement.Ports.TryAdd(run.Inside, name);
            var outside =
                run.Outside is not { } first ? ""
                : first == 0 ? " publish"
                : $" publish {Range(first, run.Count)}";
            var line = $"port {name} = {Range(run.Inside, run.Count)}{(run.IsUdp ? " udp" : "")}{outside}";
            statement.Add(run.At, line + On(run.Address));
            // A port that is for IPv6 alone is passed on through the node's loopback.
            if (run is { Outside: not null, Ipv6: { } ipv6 })
                statement.WithIpv6[line + On(run.Address)] =
                    $"{line}{On(run.Ipv4 ?? "127.0.0.1")} ipv6{(ipv6.Length > 0 ? $" \"{ipv6}\"" : "")}";
        }
        if (statement.Count > 1 && runs.Find(run => run.Outside > 0) is { } fixedPort)
            statement.Note(
                fixedPort.At,
                "ports",
                $"A node has port {fixedPort.Outside} once, so {statement.Count} replicas need as many nodes."
            );
        if (!statement.IsJob)
            statement.Add(service, "ports all");
    }

    /// <summary>Publishes on IPv6 too, as Docker does. Call it once routes have taken the place of their ports.</summary>
    public static void AddIpv6(Statement statement)
    {
        foreach (var (index, line) in statement.Lines.Index().ToList())
        {
            if (!statement.WithIpv6.TryGetValue(line.Code, out var code))
                continue;
            statement.Lines[index] = line with { Code = code };
            statement.Revise(line.Code, code, "its ports are published on IPv6");
        }
    }

    private static string On(string address) => address.Length > 0 ? $" on {address}" : "";

    // As PortRun has them.
    private static (string? Ipv4, string? Ipv6) AddressesOf(string address) =>
        address switch
        {
            "" => ("", ""),
            "0.0.0.0" => ("", null),
            "::" => (null, ""),
            _ when address.Contains(':', StringComparison.Ordinal) => (null, address),
            _ => (address, null),
        };

    private static string Range(int first, int count) => count == 1 ? $"{first}" : $"{first}-{first + count - 1}";

    private static bool IsUdp(Node at, string protocol) =>
        protocol.ToLowerInvariant() switch
        {
            "tcp" => false,
            "udp" => true,
            _ => throw new ComposeException(
                at.Place,
                "protocol",
                "Crux carries TCP and UDP only. For another protocol, use 'network_mode: host'."
            ),
        };

    private static void AddPublished(Statement statement, Node port, List<PortRun> runs)
    {
        var inside = Units.Whole(
            port.Take("target") ?? throw port.Wrong("ports", "a list of ports, or of maps with 'target'"),
            "target"
        );
        var isUdp = IsUdp(port, port.Take("protocol")?.Text ?? "tcp");
        var published = port.Take("published") is { Text.Length: > 0 } given ? given.AsPlain("published") : "0";
        var (outside, count) = PortForms.Range(published)
            ?? throw port.Wrong("published", "a port or a range of ports");
        var address = port.Take("host_ip") is { } host ? host.AsPlain("host_ip") : "";
        if (address.Length > 0 && !IPAddress.TryParse(address, out _))
            throw port.Wrong("host_ip", "an address");
        var (ipv4, ipv6) = AddressesOf(address);
        address = address switch
        {
            "0.0.0.0" or "::" => "",
            _ when ipv4 is null => "127.0.0.1",
            _ => address,
        };
        if (count > 1)
            statement.Note(port, "ports", $"Of the range {published}, the port gets the first.");
        var next = new PortRun(port, inside, 1, isUdp, outside, address) { Ipv4 = ipv4, Ipv6 = ipv6 };
        if (runs.FindIndex(run => next.HasPortsOf(run) || next.IsOtherFamilyOf(run)) is >= 0 and var same)
        {
            runs[same] = runs[same] with { Ipv4 = runs[same].Ipv4 ?? ipv4, Ipv6 = runs[same].Ipv6 ?? ipv6 };
            return;
        }
        if (
            runs is [.., var last]
            && outside > 0
            && last with
            {
                At = port,
                Inside = last.Inside + last.Count,
                Outside = last.Outside + last.Count,
                Count = 1,
            } == next
            && last.At.Place == port.Place
        )
            runs[^1] = last with { Count = last.Count + 1 };
        else
            Add(runs, next);
    }

    private static void Add(List<PortRun> runs, PortRun run)
    {
        if (runs.Count == MaxRuns)
            throw ComposeException.TooLarge(
                run.At.Place,
                "A service has at most 64 ports or ranges, with 256 ports in all. Use fewer, or 'network_mode: host'."
            );
        runs.Add(run);
    }

    private static void AddExposed(Statement statement, Node port, List<PortRun> runs)
    {
        var parts = port.AsPlain("expose").Split('/', 2);
        var (first, count) = PortForms.Range(parts[0])
            ?? throw port.Wrong("expose", "a list of ports, such as 80 or 9000-9010");
        if (parts is [_, var protocol] && IsUdp(port, protocol))
            statement.Note(
                port,
                "UDP between services",
                $"Names carry TCP only, so other services can't reach {port.Text}. Publish it, or use TCP."
            );
        else if (
            count == 1
            && first > 0
            && !runs.Exists(run => !run.IsUdp && first >= run.Inside && first < run.Inside + run.Count)
        )
            Add(runs, new(port, first, 1, IsUdp: false, Outside: null, Address: ""));
    }

    private sealed record PortRun(Node At, int Inside, int Count, bool IsUdp, int? Outside, string Address)
    {
        /// <summary>Empty for all addresses, and null for none.</summary>
        public string? Ipv4 { get; init; }

        /// <inheritdoc cref="Ipv4"/>
        public string? Ipv6 { get; init; }

        public bool HasPortsOf(PortRun other) =>
            (Inside, Count, IsUdp, Outside, Address)
            == (other.Inside, other.Count, other.IsUdp, other.Outside, other.Address);

        public bool IsOtherFamilyOf(PortRun other) =>
            (Ipv4, Ipv6, other.Ipv4, other.Ipv6) is (null, _, _, null) or (_, null, null, _)
            && HasPortsOf(other with { Address = Address });
    }
}
