using System.Text.Json.Nodes;

namespace Crux.Launcher.Containers;

/// <summary>The system calls that a container may not make. It does no IO.</summary>
/// <remarks>
/// The runtime compiles the filter at each start, so it is a short list of what is denied, for the machine's own architecture only.
/// It aims at the parts of the kernel that a user without privileges can reach, and that no namespace divides or few servers need.
/// </remarks>
internal static class SeccompFilter
{
    private const int NotPermitted = 1,
        NoSuchCall = 38,
        NoSuchFamily = 97;
    private const int NewUserNamespace = 0x1000_0000;
    private const int Unix = 1,
        Internet = 2,
        Internet6 = 10,
        Netlink = 16,
        Packet = 17;

    private static readonly string[] Denied =
    [
        // Key rings, the kernel's log and file handles belong to the whole machine.
        "add_key",
        "keyctl",
        "request_key",
        "syslog",
        "open_by_handle_at",
        "fanotify_init",
        "quotactl",
        "quotactl_fd",
        // Programs that run in the kernel, or make it wait for the caller.
        "bpf",
        "perf_event_open",
        "userfaultfd",
        // The administration of the machine.
        "acct",
        "init_module",
        "finit_module",
        "delete_module",
        "kexec_load",
        "kexec_file_load",
        "reboot",
        "swapon",
        "swapoff",
        "settimeofday",
        "clock_settime",
        "ioperm",
        "iopl",
        "vhangup",
        // Obsolete.
        "modify_ldt",
        "uselib",
        "ustat",
        "sysfs",
        "lookup_dcookie",
    ];

    // A filter can't see the flags of clone3, or what a ring is asked to do. Libraries fall back if the kernel seems to lack them.
    private static readonly string[] Hidden = ["clone3", "io_uring_setup", "io_uring_enter", "io_uring_register"];

    private static readonly string[] OnlyForAdministrators =
    [
        "mount",
        "umount2",
        "pivot_root",
        "fsopen",
        "fsconfig",
        "fsmount",
        "fspick",
        "open_tree",
        "move_mount",
        "mount_setattr",
        "setns",
    ];

    /// <param name="isAdministrator">Whether the container has the capability SYS_ADMIN.</param>
    public static JsonObject Create(bool isAdministrator)
    {
        var families = Enumerable.Range(0, Packet).Except([Unix, Internet, Internet6, Netlink]);
        JsonNode[] rules =
        [
            Deny([.. Denied, .. isAdministrator ? [] : OnlyForAdministrators], NotPermitted),
            Deny(Hidden, NoSuchCall),
            // In a user namespace of its own a process would have all capabilities.
            Deny(
                ["clone", "unshare"],
                NotPermitted,
                FirstArgument("SCMP_CMP_MASKED_EQ", NewUserNamespace, NewUserNamespace)
            ),
            // Another family would make the kernel load a module, or, like vsock, leave the network namespace.
            .. families.Select(family => Deny(["socket"], NoSuchFamily, FirstArgument("SCMP_CMP_EQ", family))),
            Deny(["socket"], NoSuchFamily, FirstArgument("SCMP_CMP_GT", Packet)),
        ];
        return new() { ["defaultAction"] = "SCMP_ACT_ALLOW", ["syscalls"] = new JsonArray(rules) };
    }

    private static JsonObject FirstArgument(string comparison, int value, int second = 0) =>
        new()
        {
            ["index"] = 0,
            ["op"] = comparison,
            ["value"] = value,
            ["valueTwo"] = second,
        };

    private static JsonObject Deny(string[] calls, int error, params JsonNode[] conditions) =>
        new()
        {
            ["names"] = new JsonArray([.. calls.Select(call => (JsonNode)call)]),
            ["action"] = "SCMP_ACT_ERRNO",
            ["errnoRet"] = error,
            ["args"] = new JsonArray(conditions),
        };
}
