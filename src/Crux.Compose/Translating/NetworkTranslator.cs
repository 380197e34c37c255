using System.Net;
using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates networks: a service gets a <c>join</c> line with its names for each, and a <c>uses</c> line for each link.</summary>
internal sealed class NetworkTranslator(Node root, IReadOnlyDictionary<string, Statement> statements)
{
    private static readonly string[] Unusable = ["localhost", ""];

    /// <summary>For each service, its aliases by network.</summary>
    private readonly Dictionary<Statement, OrderedDictionary<string, List<string>>> _networks =
        statements.Values.ToDictionary(statement => statement, _ => new OrderedDictionary<string, List<string>>());

    /// <summary>The fixed addresses that the file gives its services, which Crux ignores.</summary>
    private readonly Dictionary<string, Statement> _fixed = [];

    /// <summary>Call it for all services before <see cref="Translate"/>.</summary>
    public void Read(Statement statement)
    {
        statement.With("network_mode", mode => ReadMode(statement, mode));
        if (statement.Service["network_mode"]?.Text is not (null or "" or "bridge" or "default"))
        {
            if (statement.Service.TakeAll("networks") is { Fields.Count: > 0 } both)
                statement.Refuse(both, "networks", "'networks' can't go with 'network_mode'. Remove one of them.");
            return;
        }
        var networks = statement.Service.Take("networks") is { Fields.Count: > 0 } given
            ? given
            : statement.Service.Map(("default", statement.Service.Map()));
        foreach (var (name, settings) in networks.Fields!)
        {
            settings.IsTaken = true;
            if (name != "default" && root["networks"]?.Fields?.ContainsKey(name) is not true)
                statement.Refuse(
                    settings,
                    "unknown network",
                    $"The project declares no network '{name}'. Add it below the top-level 'networks:'."
                );
            var aliases = settings.Take("aliases")?.AsList("aliases").ConvertAll(alias => alias.AsPlain("aliases"))
                ?? [];
            _networks[statement][name] = aliases;
            if (settings["ipv4_address"]?.Text is { } address)
                _fixed[address] = statement;
        }
    }

    public void Translate(Statement statement)
    {
        var service = statement.Service;
        RefuseFixedAddresses(statement);
        if (statement.IsOnHostNetwork || statement.NetworkOwner != statement)
        {
            service.Take("container_name");
            if (statement.NetworkOwner == statement)
                OwnNames(statement, []);
            foreach (
                var key in new[] { "hostname", "links", "extra_hosts" }.Where(key =>
                    service[key] is { IsTaken: false } && service.TakeAll(key) is not null
                )
            )
                statement.Note(
                    service[key]!,
                    key,
                    $"'{key}' is ignored, because the service has no network of its own."
                );
            return;
        }
        statement.Add(service, "network private");
        var networks = _networks[statement];
        statement.IsInternal = networks.Keys.All(name =>
            root["networks"]?[name]?["internal"]?.AsFlag("internal") is true
        );
        if (statement.IsInternal)
            statement.Add(service, "outbound off");
        var taken = new HashSet<string>(Unusable, StringComparer.OrdinalIgnoreCase);
        OwnNames(statement, taken);
        // Its own names lead straight to it, also before it serves, which a health check needs.
        foreach (var name in NamesOf(statement, networks.Values.SelectMany(aliases => aliases)).Where(taken.Add))
            statement.Add(service, $"host {KhanText.Quote(name)}");
        statement.WithEach("links", link =>
        {
            var parts = link.AsPlain("links").Split(':', 2);
            var other = OrderTranslator.Find(statements, parts[0], link, "links");
            if (!statement.After.Contains(other) && other.Count != 0)
                statement.After.Add(other);
            if (!_networks[other.NetworkOwner].Keys.Any(networks.ContainsKey))
                statement.Note(
                    link,
                    "links",
                    $"It shares no network with '{other.Name}', so it can't reach that, as with Compose."
                );
            else if (taken.Add(parts[^1]))
                statement.Add(link, $"uses {other.Api} as {Word(parts[^1])}");
        });
        foreach (var (network, aliases) in networks)
            statement.Add(service, JoinLine(statement, network, aliases));
    }

    private static string JoinLine(Statement statement, string network, List<string> aliases)
    {
        var taken = new HashSet<string>(Unusable, StringComparer.OrdinalIgnoreCase);
        var names = statement.IsJob ? [] : NamesOf(statement, aliases).Where(taken.Add).Select(Word).ToList();
        return names.Count == 0 ? $"join {Word(network)}" : $"join {Word(network)} as {string.Join(", ", names)}";
    }

    private static string Word(string name) =>
        name is [var first, ..]
        && char.IsAsciiLetter(first)
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
            ? name
            : KhanText.Quote(name);

    private static void OwnNames(Statement statement, HashSet<string> taken)
    {
        statement.With("hostname", name =>
        {
            taken.Add(name.AsPlain("hostname"));
            if (name.Text != "")
                statement.Add(name, $"hostname {name.AsString("hostname")}");
        });
        statement.WithEach("extra_hosts", host => ExtraHost(statement, host, taken));
    }

    private static void ExtraHost(Statement statement, Node host, HashSet<string> taken)
    {
        var parts = host.AsPlain("extra_hosts").Split('=', 2);
        if (parts[1] == "host-gateway")
        {
            ContainerTranslator.AskConsent(statement, host, "host-gateway");
            statement.Add(host, $"host-gateway {KhanText.Quote(parts[0])}");
        }
        else if (!IPAddress.TryParse(parts[1], out var address))
            throw host.Wrong("extra_hosts", "a list of NAME=ADDRESS");
        else
        {
            taken.Add(parts[0]);
            statement.Add(host, $"host {KhanText.Quote(parts[0])} = \"{address}\"");
        }
    }

    private static IEnumerable<string> NamesOf(Statement statement, IEnumerable<string> aliases) =>
        [
            statement.Name,
            .. new[] { statement.Service.Take("container_name"), statement.Service["hostname"] }
                .Where(name => name is { Secret: null, Text: not null })
                .Select(name => name!.Text!.TrimStart('/')),
            .. aliases,
        ];

    private void ReadMode(Statement statement, Node mode)
    {
        switch (mode.AsPlain("network_mode").Split(':', 2))
        {
            case ["host"]:
                // In a horde the default is a private network.
                statement.Add(mode, "network host");
                statement.Note(
                    mode,
                    "network_mode",
                    "It shares its node's network, and has no names of other services. For a port below 1024, "
                        + "run on the node: sysctl net.ipv4.ip_unprivileged_port_start=PORT"
                );
                break;
            case ["service", var name]:
                statement.NetworkOwner = OrderTranslator.Find(statements, name, mode, "network_mode");
                break;
            case ["none" or "bridge" or "default" or ""]:
                break;
            default:
                throw new ComposeException(
                    mode.Place,
                    "network_mode",
                    "Crux knows no container or network outside the project. Write host, none or service:NAME."
                );
        }
    }

    // These two keys take only addresses, so they would lead nowhere.
    private void RefuseFixedAddresses(Statement statement)
    {
        foreach (var key in new[] { "dns", "extra_hosts" })
        {
            foreach (var item in statement.Service[key]?.Items ?? [])
            {
                var address = item.Text?.Split('=')[^1] ?? "";
                if (!_fixed.TryGetValue(address, out var owner))
                    continue;
                var advice =
                    key == "dns"
                        ? "Publish its port 53, and name its node's address."
                        : "Give it that name in 'aliases'.";
                statement.Refuse(
                    item,
                    key,
                    $"{address} is the fixed address of '{owner.Name}', and instances have none. {advice}"
                );
            }
        }
    }
}
