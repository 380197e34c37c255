namespace Crux.Compose.Translating;

/// <summary>What is known of the keys of a service that no translator takes. A key is its whole path, with <c>*</c> for a name.</summary>
internal static class KnownKeys
{
    /// <summary>These change nothing: a name for people, or a choice that Crux always makes.</summary>
    private static readonly string[] Silent = ["profiles", "ports.name", "ports.app_protocol", "ports.mode"];

    /// <summary>Why the service runs well without them. None may limit who reaches the service, or what it may do or use.</summary>
    private static readonly (string Keys, string Reason)[] Harmless =
    [
        ("attach", "'crux logs' shows the output"),
        ("logging", "Crux keeps the output itself, and 'crux logs' shows it"),
        ("pull_policy pull_refresh_after", "each apply looks the tag up again"),
        ("develop", "it is for 'docker compose watch'"),
        ("annotations mac_address networks.*.mac_address deploy.endpoint_mode", "it has no counterpart"),
        (
            "cpu_shares blkio_config.weight blkio_config.weight_device",
            "it is a weight and no limit, and all instances have the same"
        ),
        ("cpu_count cpu_percent", "it is for Windows"),
        ("cpu_rt_period cpu_rt_runtime", "a container gets no real-time scheduling"),
        ("memswap_limit mem_swappiness", "an instance with a memory limit gets no swap"),
        ("oom_kill_disable oom_score_adj", "the kernel treats all instances alike when memory runs out"),
        ("deploy.restart_policy.delay deploy.restart_policy.window", "Crux waits longer after each crash"),
        (
            "deploy.rollback_config deploy.update_config.max_failure_ratio",
            "an update is reverted once an instance fails"
        ),
        ("deploy.placement.preferences", "Crux spreads instances over nodes and racks"),
        (
            "networks.*.ipv4_address networks.*.ipv6_address networks.*.link_local_ips",
            "instances have no fixed addresses, so others must call it by name"
        ),
        ("networks.*.priority networks.*.gw_priority networks.*.interface_name", "an instance has one interface"),
        (
            "build.cache_from build.cache_to build.tags build.platforms build.shm_size build.provenance build.sbom",
            "the builder's default holds"
        ),
        (
            "volumes.consistency volumes.bind.selinux volumes.bind.create_host_path volumes.volume.labels",
            "it has no counterpart"
        ),
    ];

    /// <summary>What can't be done: why, and what to do instead.</summary>
    private static readonly (string Keys, string Reason)[] Refused =
    [
        ("privileged", "Crux runs no privileged container. Name what the program needs in 'cap_add' and 'devices'"),
        ("use_api_socket", "A node has no Docker socket. Remove the service, or leave it out with --skip"),
        (
            "pid ipc uts cgroup userns_mode",
            "Each container has its own namespaces. Remove it, or run the program without a container, with 'exec' in a list"
        ),
        ("isolation build.isolation", "Crux has one kind of container. Remove it"),
        (
            "runtime gpus deploy.resources.reservations.devices deploy.resources.reservations.generic_resources device_cgroup_rules",
            "Crux runs crun, and assigns no devices. Name their files in 'devices'"
        ),
        ("cpuset", "Crux binds no instance to cores. Limit it with 'cpus'"),
        (
            "cgroup_parent",
            "The limits of that cgroup would not apply. Give the service 'cpus', 'mem_limit' and 'pids_limit'"
        ),
        (
            "blkio_config.device_read_bps blkio_config.device_read_iops blkio_config.device_write_bps blkio_config.device_write_iops storage_opt",
            "Crux does not limit the use of a disk. Remove it, if the service may run without this limit"
        ),
        ("networks.*.driver_opts", "Crux sets no options on an interface. Remove them"),
        ("external_links", "Crux knows no container outside the project. Write: x-crux: [uses API as NAME]"),
        (
            "pre_start post_start pre_stop",
            "Crux runs no hooks. Put the command into the entrypoint, or into a service that others wait for"
        ),
        ("provider models credential_spec", "It needs Docker. Run what it provides as a service"),
        ("volumes.bind.propagation volumes.bind.recursive", "A mount passes no later mounts on. Remove it"),
        ("volumes.volume.subpath", "A volume is mounted as a whole. Use a volume of its own"),
        (
            "build.ssh build.secrets build.additional_contexts build.privileged build.entitlements build.extra_hosts build.ulimits",
            "Crux passes no such option to the builder. Build and push the image yourself, and name it in 'image'"
        ),
    ];

    /// <summary>The maps whose keys are names that the user chooses.</summary>
    public static bool HoldsNames(string path) => path is "networks" or "depends_on" or "ulimits";

    public static bool IsSilent(string path) => Silent.Contains(path);

    /// <summary>Why the key may be ignored; null if it may not.</summary>
    public static string? WhyHarmless(string path) => Find(Harmless, path);

    public static string? WhyRefused(string path) => Find(Refused, path);

    /// <summary>Whether a value of a known key asks for nothing.</summary>
    public static bool IsDefault(string path, string? text) =>
        (path, text)
            is
                (_, "false" or "")
                or
                ("ipc" or "cgroup", "private" or "shareable")
                or
                ("runtime", "runc" or "crun")
                or
                ("isolation" or "build.isolation", "default")
                or
                ("volumes.bind.propagation", "rprivate");

    private static string? Find((string Keys, string Reason)[] table, string path) =>
        Array.Find(table, row => row.Keys.Split(' ').Contains(path)).Reason;
}
