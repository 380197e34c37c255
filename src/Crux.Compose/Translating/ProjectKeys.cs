using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Checks the keys outside the services. One that is not known to be harmless is an error.</summary>
internal sealed class ProjectKeys(MessageLog log)
{
    private const string Bridge = "com.docker.network.bridge.";

    private static readonly string[] OfProject =
    [
        "version",
        "name",
        "services",
        "networks",
        "volumes",
        "secrets",
        "configs",
    ];
    private static readonly string[] OfVolume = ["name", "external", "labels", "driver", "driver_opts"];
    private static readonly string[] OfFile = [.. OfVolume, "file", "environment", "content", "template_driver"];
    private static readonly string[] OfNetwork =
    [
        .. OfVolume,
        "internal",
        "attachable",
        "enable_ipv4",
        "enable_ipv6",
        "ipam",
    ];

    public void Check(Node root)
    {
        foreach (var (key, value) in root.Fields!.Where(field => IsUnknown(field.Key, OfProject)))
            Refuse(
                value,
                "unknown key",
                $"Crux knows no top-level key '{key}'. Correct it, or indent it below a service."
            );
        CheckKeys(root["volumes"], "a volume", OfVolume);
        CheckKeys(root["secrets"], "a secret", OfFile);
        CheckKeys(root["configs"], "a config", OfFile);
        CheckKeys(root["networks"], "a network", OfNetwork);
        foreach (var (name, network) in root["networks"]?.Fields ?? [])
            log.Try("", () => CheckNetwork(name, network));
    }

    private static bool IsUnknown(string key, string[] known) =>
        !known.Contains(key) && !key.StartsWith("x-", StringComparison.Ordinal);

    // The others close the network, or bind its published ports to one address. Connections between nodes are always encrypted.
    private static bool IsHarmlessOption(string key, string? value) =>
        (key, value)
            is
                (
                    "com.docker.network.driver.mtu"
                        or "com.docker.network.container_iface_prefix"
                        or "encrypted"
                        or $"{Bridge}name",
                    _
                )
                or
                ($"{Bridge}enable_icc" or $"{Bridge}enable_ip_masquerade", "true")
                or
                ($"{Bridge}host_binding_ipv4", "0.0.0.0");

    private void CheckKeys(Node? declarations, string kind, string[] known)
    {
        foreach (var declared in declarations?.Fields?.Values.AsEnumerable() ?? [])
        {
            if (declared is { Fields: null, IsNull: false })
                Refuse(declared, "invalid value", $"The settings of {kind} must be a map of 'key: value' lines.");
            foreach (var (key, value) in declared.Fields?.Where(field => IsUnknown(field.Key, known)) ?? [])
                Refuse(
                    value,
                    "unknown key",
                    $"Crux knows no key '{key}' of {kind}. Remove it, or check its indentation."
                );
        }
    }

    private void CheckNetwork(string name, Node network)
    {
        var isExternal = network["external"] is { Text: not "false" };
        var realName = (network["name"] ?? network["external"]?["name"])?.Text ?? name;
        if (network["driver"] is { Text: not ("bridge" or "overlay" or "default" or "") } driver)
        {
            var text = $"Crux has no {driver.AsPlain("driver")} networks. Publish ports, or use 'network_mode: host'.";
            Refuse(network, "network driver", text);
        }
        else if (isExternal && (realName is "none" or "host"))
        {
            Refuse(network, "network driver", $"Write 'network_mode: {realName}' in its services instead.");
        }
        else if (isExternal)
        {
            Note(
                network,
                "external network",
                $"'{name}' joins only this project's services. For another, write: x-crux: [uses API as NAME]"
            );
        }
        if (network["enable_ipv4"] is { } ipv4 && !ipv4.AsFlag("enable_ipv4"))
            Refuse(ipv4, "network settings", "A private network has only IPv4. Remove 'enable_ipv4'.");
        foreach (
            var (key, value) in network["driver_opts"]
                ?.AsMap("driver_opts")
                .Where(it => !IsHarmlessOption(it.Key, it.Value.Text))
                ?? []
        )
        {
            Refuse(
                value,
                "network settings",
                $"{key} may restrict the network, and Crux would not obey it. "
                    + "Remove it. 'internal: true' closes a network, and a port can name its address, as in 127.0.0.1:8080:80."
            );
        }
        if (
            network.Fields?.Keys.Intersect(["ipam", "enable_ipv6", "driver_opts", "labels"]).FirstOrDefault() is
            { } ignored
        )
            Note(
                network,
                "network settings",
                $"Settings such as '{ignored}' are ignored: '{name}' only decides who knows whose name."
            );
    }

    private void Refuse(Node at, string topic, string text) => log.Add(MessageKind.Error, at.Place, "", topic, text);

    private void Note(Node at, string topic, string text) => log.Add(MessageKind.Note, at.Place, "", topic, text);
}
