using System.Text.RegularExpressions;

namespace Crux.System.Tests.Sameness;

/// <summary>A difference that Crux has on purpose. All but the name are regular expressions for a whole text.</summary>
/// <param name="Name">Its row under "What differs" in the guide.</param>
/// <param name="Crux">It can name the groups of <paramref name="Docker"/>, as in <c>$1</c>.</param>
internal sealed record DeliberateDifference(string Name, string Key, string Docker, string Crux, string Service = ".*")
{
    private const string Absent = @"\(absent\)",
        Users = "User namespace",
        Filter = "System calls",
        Mounts = "Mounts",
        Shipped = "Shipped files",
        Limits = "Limits",
        Network = "Network",
        Addresses = "Addresses",
        Names = "Names",
        Restarts = "Restarts",
        Additions = "Additions";

    public static readonly DeliberateDifference[] All =
    [
        new(Users, "user map", "0 same 4294967295", "0 other 65536"),
        new(Users, "entry /(proc|sys|host.*|dev/(full|null|u?random|tty|zero))", "(.*) 0:0 (.*)", "$1 65534:65534 $2"),
        new(Users, "file /(etc/localtime|host.*)", "(.*) 0:0 (.*)", "$1 65534:65534 $2"),
        new(Users, "file /odd/far", "(.*) 100000:100000 (.*)", "$1 65534:65534 $2"),
        new(Users, "give a file to 100000|make a device", "yes", "no"),
        new(Users, "mount /dev/(full|null|u?random|tty|zero|given)", Absent, "(tmpfs )?rw nosuid noexec.*"),
        new(Users, "ping itself", "yes", "no", Service: "beside|exporter"),
        new(Users, "system call socket of raw IP", "ok", "EPERM", Service: "beside|exporter"),
        new(Users, "system call listen on port 81", "ok", "EACCES", Service: "exporter"),
        new(Users, "edits of the other service", "1", "0", Service: "beside"),
        new(Filter, "system call io_uring_setup", "ok", "ENOSYS"),
        new(Filter, "system call socket of vsock", "ok", "EAFNOSUPPORT"),
        new(Mounts, "mount .*", "((?:proc |sysfs )?r[ow])", "$1 nosuid nodev"),
        new(Mounts, "details /filled/capable", @"(\d+ 1) \w+", "$1"),
        new(Mounts, "mount /owned", "rw", "ro nosuid nodev", Service: "borrower"),
        new(Mounts, "(write|run from) /owned", "yes", "no", Service: "borrower"),
        new(Shipped, "mount /(app/index.js|etc/text|run/secrets/token)", $"rw|{Absent}", "ro nosuid nodev"),
        new(Shipped, "write /(app/index.js|etc/text|run/secrets/token)", "yes", "no"),
        new(Shipped, "file /etc/theirs.conf", "regular file 664 1000:1000 (.*)", "regular file 644 0:0 $1"),
        new(Shipped, "file /keys/root.key", "regular file 400 0:0", @"regular file 400 70:71 \w+"),
        new(Limits, "cgroup pids.max", "max", "8192"),
        new(Limits, "cgroup pids.max", "([12])00", "${1}01"),
        new(Limits, "cgroup memory.memsw.limit_in_bytes", @"\d+", "0|134217728|268435456", Service: "limited|weighted"),
        new(Limits, "cgroup (cpu.shares|memory.soft_limit_in_bytes)|oom score", @"\d+", @"\d+", Service: "weighted"),
        new(Limits, "limit realtime timeout", "1000000 1000000", "unlimited unlimited"),
        new(Network, "call own-machine|ping its gateway", "yes", "no"),
        new(Network, "interfaces", "lo", "eth0 lo", Service: "alone"),
        new(Network, "full name|in /etc/hosts HOST", ".*failure|", "HOST|ADDRESS", Service: "alone"),
        new(Network, "in /etc/resolv.conf", "nameserver 10.77.0.53 .*", "nameserver 127.0.0.11 .*", Service: "alone"),
        new(Addresses, "netmask", "255.255.0.0", "255.255.255.255"),
        new(Addresses, "interfaces", "eth0 eth1 lo", "eth0 lo", Service: "sick"),
        new(Addresses, "broadcast|multicast", "answered", "timeout"),
        new(Addresses, "(call|send to) a stranger by address", "timeout", "ECONNREFUSED"),
        new(Addresses, "IPv6 addresses", "", "lo"),
        new(
            Names,
            "resolve (server(.same_default)?|alias|container|chosen|linked)",
            "SERVER",
            "OTHER",
            Service: "client"
        ),
        new(Names, "resolve pool", "REPLICA REPLICA", "OTHER"),
        new(Names, "resolve tasks.pool", "unknown", "REPLICA REPLICA"),
        new(Names, "call replica 0", "no", "yes"),
        new(Names, "call replica 2", "yes", "no"),
        new(Names, "name of a peer", "same-sick-1.same_default", "same-sick-0"),
        new(Names, "lifetime of an answer", "600", "60"),
        new(Names, "ask for (SRV|TXT) of server over (udp|tcp)", "code 3, (.*)", "code 0, $1"),
        new(Restarts, "runs", "2", "1", Service: "job"),
        new(Additions, "(exec )?(variable CRUX_.*|group 65536)|(entry|mount) /crux(/.*)?", Absent, ".+"),
        new(Additions, "host name", "[0-9a-f]{12}", "same-[a-z]+-0"),
        new(Additions, "entry /sbin|mount /sbin/docker-init", ".+", Absent, Service: "process"),
        new(Additions, "signals", "ignored 0 blocked 0", "ignored 0 blocked 700000", Service: "process"),
        // How crun makes the mounts that runc makes too.
        new(Additions, "entry /dev/core", Absent, "symbolic link .*"),
        new(Additions, "entry /run", "directory 755 (.*)", "directory 1755 $1"),
        new(Additions, "mount /etc/(hostname|hosts|resolv.conf)", "(r[ow])", "tmpfs $1 nosuid nodev size=16384k"),
        new(Additions, "mount /(proc/(bus|fs|irq|sys|sysrq-trigger)|dev/console)", @"(\w+ r[ow]) nosuid.*", "$1"),
        new(
            Additions,
            "mount /(proc/[a-z_]+|sys/firmware|sys/devices/virtual/powercap)",
            "tmpfs .*",
            "ro|tmpfs ro size=0k"
        ),
        new(Additions, "mount /sys/fs/cgroup", "(tmpfs .*)", "$1 size=1024k"),
    ];

    /// <summary>Whether some machines lack the cause, so that it need not appear.</summary>
    public bool IsUpToMachine =>
        Name == Filter || Key is "entry /dev/core" or "mount /sys/fs/cgroup" or "IPv6 addresses";

    public bool Explains(Difference it) =>
        Match(it.Service, Service).Success
        && Match(it.Key, Key).Success
        && Match(it.Docker, Docker) is { Success: true } expected
        && Match(it.Crux, expected.Result(Crux)).Success;

    private static Match Match(string text, string pattern) => Regex.Match(text, $"^(?:{pattern})$");
}
