using System.Text.Json.Nodes;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>Writes the <c>config.json</c> that the OCI runtime reads. It does no IO.</summary>
internal static class RuntimeConfig
{
    // They tell of the whole machine. The runtime skips those that this kernel lacks.
    private static readonly string[] MaskedPaths =
    [
        "/proc/acpi",
        "/proc/asound",
        "/proc/kcore",
        "/proc/keys",
        "/proc/latency_stats",
        "/proc/sched_debug",
        "/proc/scsi",
        "/proc/timer_list",
        "/proc/timer_stats",
        "/sys/devices/virtual/powercap",
        "/sys/firmware",
    ];

    private static readonly string[] ReadOnlyPaths =
    [
        "/proc/bus",
        "/proc/fs",
        "/proc/irq",
        "/proc/sys",
        "/proc/sysrq-trigger",
    ];

    /// <param name="hostName">Null for the node's.</param>
    public static JsonObject Create(
        ContainerSpec container,
        JsonObject process,
        string root,
        JsonArray mounts,
        string? hostName
    )
    {
        var linux = new JsonObject
        {
            ["namespaces"] = new JsonArray([.. NamespacesOf(container, hasHostName: hostName is not null)]),
            ["maskedPaths"] = Strings(MaskedPaths),
            ["readonlyPaths"] = Strings(container.LikeDocker ? ReadOnlyPaths : []),
            ["sysctl"] = new JsonObject(
                container.Sysctls.Select(it => KeyValuePair.Create(it.Name, (JsonNode?)it.Value))
            ),
        };
        if (container.Seccomp)
            linux["seccomp"] = SeccompFilter.Create(isAdministrator: container.Capabilities.Contains("SYS_ADMIN"));
        var config = new JsonObject
        {
            ["ociVersion"] = "1.0.2",
            ["process"] = process,
            ["root"] = new JsonObject { ["path"] = root, ["readonly"] = container.ReadOnly },
            ["mounts"] = mounts,
            ["linux"] = linux,
        };
        if (hostName is not null)
            config["hostname"] = hostName;
        if (container.DomainName.Length > 0)
            config["domainname"] = container.DomainName;
        return config;
    }

    public static JsonArray Strings(IEnumerable<string> items) => new([.. items.Select(item => (JsonNode)item)]);

    private static IEnumerable<JsonObject> NamespacesOf(ContainerSpec container, bool hasHostName)
    {
        yield return new() { ["type"] = "mount" };
        yield return new() { ["type"] = "ipc" };
        yield return new() { ["type"] = "cgroup" };
        if (!container.HostPid)
            yield return new() { ["type"] = "pid" };
        if (hasHostName)
            yield return new() { ["type"] = "uts" };
        // The runtime is in it already, and sets such a value only if it is told of the namespace.
        if (container.Sysctls.Any(it => SysctlRules.IsOfNetwork(it.Name)))
            yield return new() { ["type"] = "network", ["path"] = "/proc/self/ns/net" };
    }
}
