using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using static Crux.Launcher.Containers.RuntimeConfig;

namespace Crux.Launcher.Containers;

/// <summary>Lists the mounts of a container for the OCI runtime. It does no IO.</summary>
internal static class RuntimeMounts
{
    private const long DockerSharedMemoryBytes = 64 << 20;

    /// <param name="sys">The directory to show as <c>/sys</c>.</param>
    public static JsonArray Create(ContainerSpec container, string sys, IEnumerable<BindMount> binds)
    {
        var sharedMemory = new TmpfsSpec
        {
            Path = "/dev/shm",
            SizeBytes = container is { LikeDocker: true, SharedMemoryBytes: 0 }
                ? DockerSharedMemoryBytes
                : container.SharedMemoryBytes,
            NoExec = container.ReadOnly || container.LikeDocker,
        };
        var chosen = binds.Select(Bind).Concat(container.Tmpfs.Select(it => Tmpfs("tmpfs", it)));
        return new([
            // Only the owner of a pid namespace can mount its proc.
            container.HostPid
                ? Mount("bind", "/proc", "/proc", "rbind", "nodev", "noexec")
                : Mount("proc", "proc", "/proc", "nodev", "noexec"),
            Mount("tmpfs", "tmpfs", "/dev", "mode=755", "size=64m"),
            Mount("devpts", "devpts", "/dev/pts", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"),
            Mount("mqueue", "mqueue", "/dev/mqueue", "nodev", "noexec"),
            Tmpfs("shm", sharedMemory),
            Mount("bind", sys, "/sys", "rbind", "nodev", "noexec", "ro"),
            // With the cgroup namespace it shows the container's own cgroup, where programs read their limits.
            Mount("cgroup", "cgroup", "/sys/fs/cgroup", "nodev", "noexec", "ro"),
            // An outer one first, so that it hides no inner one.
            .. chosen.OrderBy(mount => (string?)mount["destination"], StringComparer.Ordinal),
        ]);
    }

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
}
