using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Reports each key that no translator has taken, so that none is dropped in silence.</summary>
internal static class UnreadKeys
{
    /// <summary>By the last keys of their path: why the service runs well without them.</summary>
    private static readonly (string Keys, string Reason)[] Ignored =
    [
        ("tty stdin_open attach", "the program gets no terminal. 'crux exec -t' gives a command one"),
        ("logging", "Crux keeps the output itself, and 'crux logs' shows it"),
        ("pull_policy pull_refresh_after", "each apply looks the tag up again"),
        ("develop", "it is for 'docker compose watch'"),
        ("annotations domainname mac_address isolation storage_opt cgroup_parent endpoint_mode", "it has no counterpart"),
        ("read_only", "the image is writable, and each start discards the changes"),
        ("cap_drop", "the container's root keeps its capabilities, which hold only in its own user namespace"),
        ("dns dns_search dns_opt", "the instance asks its node's name servers"),
        ("mem_reservation reservations.memory reservations.cpus", "Crux reserves what the limit says"),
        ("cpu_shares cpu_count cpu_percent cpu_quota cpu_period cpuset cpu_rt_period cpu_rt_runtime", "only 'cpus' limits the processor"),
        ("memswap_limit mem_swappiness oom_kill_disable oom_score_adj", "only 'mem_limit' limits the memory"),
        ("pids_limit limits.pids blkio_config", "Crux has no such limit for one service"),
        ("group_add", "the user has the groups that the image gives it. Every user may use a 'device'"),
        ("restart_policy.delay restart_policy.window", "Crux waits longer after each crash"),
        ("rollback_config max_failure_ratio", "an update is reverted once an instance fails"),
        ("placement.preferences", "Crux spreads instances over nodes and racks"),
        ("ipv4_address ipv6_address link_local_ips", "instances have no fixed addresses, so others must call it by name"),
        ("priority gw_priority interface_name driver_opts", "an instance has one interface"),
        ("build.cache_from build.cache_to build.tags build.platforms build.shm_size build.provenance build.sbom", "the builder's default holds"),
        ("consistency selinux create_host_path tmpfs.mode volume.labels", "it has no counterpart"),
        ("uid gid mode", "every user of the container can read the file"),
    ];

    /// <summary>The same for what can't be done: why, and what to do instead.</summary>
    private static readonly (string Keys, string Reason)[] Refused =
    [
        ("privileged", "Crux runs no privileged container. Name what the program needs in 'cap_add' and 'devices'"),
        ("use_api_socket", "A node has no Docker socket. Remove the service, or run it outside Crux"),
        ("pid ipc uts cgroup userns_mode", "Each container has its own namespaces. Remove it, or run the program without a container, with 'exec' in a list"),
        ("runtime gpus reservations.devices generic_resources device_cgroup_rules", "Crux runs crun, and assigns no devices. Name their files in 'devices'"),
        ("external_links", "Crux knows no container outside the project. Write: x-crux: [uses API as NAME]"),
        ("pre_start post_start pre_stop", "Crux runs no hooks. Put the command into the entrypoint, or into a service that others wait for"),
        ("provider models credential_spec", "It needs Docker. Run what it provides as a service"),
        ("propagation recursive", "A mount passes no later mounts on. Remove it"),
        ("volume.subpath", "A volume is mounted as a whole. Use a volume of its own"),
        ("build.ssh build.secrets build.additional_contexts build.privileged build.entitlements build.extra_hosts build.ulimits",
            "Crux passes no such option to the builder. Build and push the image yourself, and name it in 'image'"),
    ];

    /// <summary>These change nothing: a name for people, or a choice that Crux always makes.</summary>
    private static readonly string[] Silent = ["profiles", "ports.name", "ports.app_protocol", "ports.mode"];

    private static readonly string[] Common =
    [
        "image", "build", "command", "entrypoint", "environment", "env_file", "ports", "expose", "volumes", "networks", "depends_on", "healthcheck",
        "restart", "deploy", "labels", "secrets", "configs", "container_name", "hostname", "user", "working_dir", "interval", "timeout", "retries",
    ];

    public static void Report(Statement statement) => Walk(statement, statement.Service, "");

    public static void ReportProject(Node root, MessageLog log)
    {
        foreach (var (key, value) in root.Fields!.Where(field => !field.Key.StartsWith("x-", StringComparison.Ordinal) || field.Key == "x-crux"))
        {
            if (key is not ("version" or "name" or "services" or "networks" or "volumes" or "secrets" or "configs"))
                log.Add(MessageKind.Error, value.Place, "", "unknown key", $"Crux knows no top-level key '{key}'. Correct it, or indent it below a service.");
        }
        foreach (var (name, network) in root["networks"]?.Fields ?? [])
        {
            var driver = network["driver"]?.Text;
            if (driver is "macvlan" or "ipvlan" or "host")
                log.Add(MessageKind.Error, network.Place, "", "network driver", $"Crux has no {driver} networks. Publish ports, or use 'network_mode: host'.");
            else if (network["external"] is { Text: not "false" })
                log.Add(MessageKind.Note, network.Place, "", "external network", $"'{name}' joins only this project's services. For another, write: x-crux: [uses API as NAME]");
            if (network.Fields?.Keys.Except(["name", "driver", "external", "internal", "attachable"]).FirstOrDefault() is { } key)
                log.Add(MessageKind.Note, network.Place, "", "network settings", $"Settings such as '{key}' are ignored: '{name}' only decides who knows whose name.");
        }
    }

    private static void Walk(Statement statement, Node node, string path)
    {
        foreach (var item in node.Items ?? [])
            Walk(statement, item, path);
        foreach (var (key, value) in node.Fields?.Where(field => !field.Key.StartsWith("x-", StringComparison.Ordinal)) ?? [])
        {
            if (value.IsTaken)
                Walk(statement, value, $"{path}.{key}");
            else if (!Silent.Contains($"{path}.{key}"[1..]))
                Judge(statement, value, $"{path}.{key}", key);
        }
    }

    private static void Judge(Statement statement, Node value, string path, string key)
    {
        var (ignored, refused) = (Find(Ignored), Find(Refused));
        var isDefault = value.IsNull || value.Items is [] || (path, value.Text) is (_, "false" or "") or (".ipc" or ".cgroup", "private" or "shareable")
            or (".runtime", "runc" or "crun") or (_, "rprivate");
        if ((ignored ?? refused) is null)
        {
            var advice = Spelling.Closest(key, Common) is { } meant && meant != key ? $"Did you mean '{meant}'?" : "Remove it, or check its indentation.";
            statement.Refuse(value, "unknown key", $"Crux knows no key '{path[1..]}'. {advice}");
        }
        else if (!isDefault && refused is not null)
        {
            statement.Refuse(value, key, $"'{path[1..]}' can't be translated. {refused}.");
        }
        else if (!isDefault)
        {
            statement.Note(value, key, $"'{path[1..]}' is ignored: {ignored}.");
        }

        string? Find((string Keys, string Reason)[] table) =>
            Array.Find(table, row => row.Keys.Split(' ').Any(end => path.EndsWith($".{end}", StringComparison.Ordinal))).Reason;
    }
}
