using System.Text.Json.Nodes;
using Crux.Picket.Launching;
using Crux.Picket.Linux;

namespace Crux.Picket.Containers;

/// <summary>Writes what the OCI runtime reads. It does no IO.</summary>
internal static class RuntimeConfig
{
    // They hold only inside the container's user namespace.
    private static readonly string[] Capabilities =
        ["CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_FSETID", "CAP_KILL", "CAP_NET_BIND_SERVICE", "CAP_SETFCAP", "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID", "CAP_SYS_CHROOT"];

    private static readonly string[] Namespaces = ["mount", "pid", "ipc"];

    /// <exception cref="InstanceRefusedException">Neither the image nor the list names a program.</exception>
    public static JsonObject Process(ImageConfig image, ImageUser user, Invocation invocation)
    {
        var given = invocation.Arguments;
        string[] arguments = given[0].Length > 0 ? [.. given] : [.. image.Entrypoint, .. given.Count > 1 ? given.Skip(1) : image.Command];
        if (arguments.Length == 0)
            throw new InstanceRefusedException("The image has neither ENTRYPOINT nor CMD. Add an 'exec' line.");
        string[] variables = [.. invocation.Environment.Select(it => $"{it.Key}={it.Value}"), .. image.Environment.Reverse(), $"PATH={CommandLine.SystemPath}", $"HOME={user.Home}"];
        var held = user.User == 0 ? Capabilities : [];
        return new()
        {
            ["args"] = Strings(arguments),
            ["env"] = Strings(variables.DistinctBy(variable => variable.Split('=', 2)[0])),
            ["cwd"] = image.Directory,
            ["user"] = new JsonObject { ["uid"] = user.User, ["gid"] = user.Group, ["additionalGids"] = new JsonArray([.. user.Groups.Append(UserNamespace.SharedGroup).Select(id => (JsonNode)id)]) },
            ["capabilities"] = new JsonObject { ["bounding"] = Strings(Capabilities), ["permitted"] = Strings(held), ["effective"] = Strings(held) },
            ["noNewPrivileges"] = true,
        };
    }

    public static JsonObject Bundle(JsonObject process, string root, IEnumerable<(string Source, string Target, bool IsWritable)> binds) => new()
    {
        ["ociVersion"] = "1.0.2",
        ["process"] = process,
        ["root"] = new JsonObject { ["path"] = root },
        ["mounts"] = new JsonArray(
        [
            Mount("proc", "proc", "/proc", "nodev", "noexec"),
            Mount("tmpfs", "tmpfs", "/dev", "mode=755", "size=1m"),
            Mount("devpts", "devpts", "/dev/pts", "noexec", "newinstance", "ptmxmode=0666", "mode=0620"),
            Mount("tmpfs", "shm", "/dev/shm", "nodev", "mode=1777"),
            .. binds.OrderBy(bind => bind.Target, StringComparer.Ordinal).Select(bind => Mount("bind", bind.Source, bind.Target, "rbind", "nodev", bind.IsWritable ? "rw" : "ro")),
        ]),
        ["linux"] = new JsonObject { ["namespaces"] = new JsonArray([.. Namespaces.Select(type => new JsonObject { ["type"] = type })]) },
    };

    /// <summary>Gives the container a host name, and a <c>/sys</c> that shows its own interfaces.</summary>
    public static void AddPrivateNetwork(JsonObject bundle, string hostName)
    {
        bundle["hostname"] = hostName;
        bundle["linux"]!["namespaces"]!.AsArray().Add((JsonNode)new JsonObject { ["type"] = "uts" });
        var mounts = bundle["mounts"]!.AsArray();
        mounts.Insert(0, Mount("sysfs", "sysfs", "/sys", "nodev", "noexec", "ro"));
        // Runtimes read their limits there.
        mounts.Insert(1, Mount("bind", "/sys/fs/cgroup", "/sys/fs/cgroup", "rbind", "nodev", "ro"));
    }

    private static JsonObject Mount(string type, string source, string target, params string[] options) =>
        new() { ["type"] = type, ["source"] = source, ["destination"] = target, ["options"] = Strings([.. options, "nosuid"]) };

    private static JsonArray Strings(IEnumerable<string> items) => new([.. items.Select(item => (JsonNode)item)]);
}
