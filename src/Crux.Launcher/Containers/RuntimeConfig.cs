using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Writes what the OCI runtime reads. It does no IO.</summary>
internal static class RuntimeConfig
{
    // They hold only inside the container's user namespace.
    private static readonly string[] Capabilities =
    [
        "CAP_CHOWN",
        "CAP_DAC_OVERRIDE",
        "CAP_FOWNER",
        "CAP_FSETID",
        "CAP_KILL",
        "CAP_NET_BIND_SERVICE",
        "CAP_SETFCAP",
        "CAP_SETGID",
        "CAP_SETPCAP",
        "CAP_SETUID",
        "CAP_SYS_CHROOT",
    ];

    private static readonly string[] Namespaces = ["mount", "pid", "ipc"];

    /// <exception cref="InstanceRefusedException">Neither the image nor the list names a program.</exception>
    public static JsonObject Process(InstanceSpec spec, UnpackedImage unpacked, Invocation invocation, bool isMain)
    {
        var (image, user) = (unpacked.Config, unpacked.User);
        var (given, container) = (invocation.Arguments, spec.Container ?? new());
        string[] arguments =
            given[0].Length > 0
                ? [.. given]
                : [.. image.Entrypoint, .. given.Count > 1 ? given.Skip(1) : image.Command];
        if (arguments.Length == 0)
            throw new InstanceRefusedException("The image has neither ENTRYPOINT nor CMD. Add an 'exec' line.");
        string[] variables =
        [
            .. invocation.Environment.Select(it => $"{it.Key}={it.Value}"),
            .. image.Environment.Reverse(),
            $"PATH={CommandLine.SystemPath}",
            $"HOME={user.Home}",
        ];
        return new()
        {
            ["args"] = Strings(isMain && container.Init ? [ContainerPaths.Init, "--", .. arguments] : arguments),
            ["env"] = Strings(variables.DistinctBy(variable => variable.Split('=', 2)[0])),
            ["cwd"] = container.Directory.Length > 0 ? container.Directory : image.Directory,
            ["user"] = new JsonObject
            {
                ["uid"] = user.User,
                ["gid"] = user.Group,
                ["additionalGids"] = new JsonArray([
                    .. user.Groups.Append(UserNamespace.SharedGroup).Select(id => (JsonNode)id),
                ]),
            },
            ["capabilities"] = CapabilitiesOf(user, container, unpacked.HasFileCapabilities),
            ["rlimits"] = new JsonArray([.. spec.Ulimits.Select(Limit)]),
            ["noNewPrivileges"] = !unpacked.HasFileCapabilities,
        };
    }

    public static JsonObject Bundle(
        ContainerSpec container,
        JsonObject process,
        string root,
        IEnumerable<BindMount> binds
    )
    {
        var linux = new JsonObject
        {
            ["namespaces"] = new JsonArray([.. Namespaces.Select(type => new JsonObject { ["type"] = type })]),
        };
        if (container.Seccomp)
            linux["seccomp"] = SeccompFilter.Create(isAdministrator: container.Capabilities.Contains("SYS_ADMIN"));
        var chosen = binds.Select(Bind).Concat(container.Tmpfs.Select(it => Tmpfs("tmpfs", it)));
        return new()
        {
            ["ociVersion"] = "1.0.2",
            ["process"] = process,
            ["root"] = new JsonObject { ["path"] = root, ["readonly"] = container.ReadOnly },
            ["mounts"] = new JsonArray([
                Mount("proc", "proc", "/proc", "nodev", "noexec"),
                Mount("tmpfs", "tmpfs", "/dev", "mode=755", "size=1m"),
                Mount("devpts", "devpts", "/dev/pts", "noexec", "newinstance", "ptmxmode=0666", "mode=0620"),
                Tmpfs(
                    "shm",
                    new()
                    {
                        Path = "/dev/shm",
                        SizeBytes = container.SharedMemoryBytes,
                        NoExec = container.ReadOnly,
                    }
                ),
                // An outer one first, so that it hides no inner one.
                .. chosen.OrderBy(mount => (string?)mount["destination"], StringComparer.Ordinal),
            ]),
            ["linux"] = linux,
        };
    }

    /// <summary>Gives the container a host name, and a <c>/sys</c> that shows its own interfaces.</summary>
    public static void AddPrivateNetwork(JsonObject bundle, string hostName, bool mountsSys)
    {
        bundle["hostname"] = hostName;
        bundle["linux"]!["namespaces"]!.AsArray().Add((JsonNode)new JsonObject { ["type"] = "uts" });
        if (!mountsSys)
            return;
        var mounts = bundle["mounts"]!.AsArray();
        mounts.Insert(0, Mount("sysfs", "sysfs", "/sys", "nodev", "noexec", "ro"));
        // Runtimes read their limits there.
        mounts.Insert(1, Mount("bind", "/sys/fs/cgroup", "/sys/fs/cgroup", "rbind", "nodev", "ro"));
    }

    // A user other than root keeps a capability across exec only if it is ambient.
    private static JsonObject CapabilitiesOf(ImageUser user, ContainerSpec container, bool hasFileCapabilities)
    {
        string[] added = [.. container.Capabilities.Select(name => $"CAP_{name}")];
        var dropped = container.DroppedCapabilities.Select(name => $"CAP_{name}");
        string[] all = [.. Capabilities.Except(dropped).Union(added)];
        var (held, ambient) = user.User == 0 ? (all, []) : (added, added);
        return new()
        {
            ["bounding"] = Strings(all),
            ["permitted"] = Strings(held),
            ["effective"] = Strings(held),
            // Files give these, also after root has changed to another user.
            ["inheritable"] = Strings(hasFileCapabilities ? added : ambient),
            ["ambient"] = Strings(ambient),
        };
    }

    private static JsonObject Limit(UlimitSpec limit) =>
        new()
        {
            ["type"] = $"RLIMIT_{limit.Resource.ToUpperInvariant()}",
            ["soft"] = limit.Soft,
            ["hard"] = limit.Hard,
        };

    private static JsonObject Bind(BindMount bind) =>
        Mount(
            "bind",
            bind.Source,
            bind.Target,
            "rbind",
            bind.HasDevices ? "noexec" : "nodev",
            bind.IsWritable ? "rw" : "ro"
        );

    private static JsonObject Tmpfs(string name, TmpfsSpec tmpfs)
    {
        List<string> options = ["nodev", $"mode={(tmpfs.HasMode ? Convert.ToString(tmpfs.Mode, 8) : "1777")}"];
        if (tmpfs.SizeBytes > 0)
            options.Add($"size={tmpfs.SizeBytes}");
        if (tmpfs.Owner is { } owner)
            options.AddRange([$"uid={owner.User}", $"gid={owner.Group}"]);
        if (tmpfs.NoExec)
            options.Add("noexec");
        if (tmpfs.ReadOnly)
            options.Add("ro");
        return Mount("tmpfs", name, tmpfs.Path, [.. options]);
    }

    private static JsonObject Mount(string type, string source, string target, params string[] options) =>
        new()
        {
            ["type"] = type,
            ["source"] = source,
            ["destination"] = target,
            ["options"] = Strings([.. options, "nosuid"]),
        };

    private static JsonArray Strings(IEnumerable<string> items) => new([.. items.Select(item => (JsonNode)item)]);
}
