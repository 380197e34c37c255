using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using static Crux.Launcher.Containers.RuntimeConfig;

namespace Crux.Launcher.Containers;

/// <summary>Describes one process of a container for the OCI runtime. It does no IO.</summary>
internal static class RuntimeProcess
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

    private static readonly string[] DockerCapabilities = ["CAP_AUDIT_WRITE", "CAP_MKNOD", "CAP_NET_RAW"];

    /// <exception cref="InstanceRefusedException">Neither the image nor the list names a program.</exception>
    public static JsonObject Create(
        InstanceSpec spec,
        UnpackedImage unpacked,
        Invocation invocation,
        string hostName,
        bool isMain
    )
    {
        var (image, user) = (unpacked.Config, invocation.User ?? unpacked.User);
        var container = spec.Container ?? new();
        var arguments = EntryPoint.ArgumentsOf(invocation, image.Entrypoint, image.Command);
        if (arguments.Length == 0)
            throw new InstanceRefusedException("The image has neither ENTRYPOINT nor CMD. Add an 'exec' line.");
        string[] variables =
        [
            .. invocation.Environment.Select(it => $"{it.Key}={it.Value}"),
            .. image.Environment.Reverse().Where(variable => !container.UnsetVariables.Contains(NameOf(variable))),
            $"PATH={CommandLine.SystemPath}",
            $"HOME={user.Home}",
            .. container.LikeDocker ? [$"HOSTNAME={hostName}"] : Array.Empty<string>(),
            .. container.Terminal ? ["TERM=xterm"] : Array.Empty<string>(),
        ];
        return new()
        {
            ["args"] = Strings(isMain && container.Init ? [ContainerPaths.Init, "--", .. arguments] : arguments),
            ["env"] = Strings(variables.DistinctBy(NameOf)),
            ["terminal"] = isMain && container.Terminal,
            ["cwd"] = container.Directory.Length > 0 ? container.Directory : image.Directory,
            ["user"] = new JsonObject
            {
                ["uid"] = user.User,
                ["gid"] = user.Group,
                ["additionalGids"] = new JsonArray([
                    .. user.Groups.Append(UserNamespace.SharedGroup).Select(id => (JsonNode)id),
                ]),
            },
            ["capabilities"] = CapabilitiesOf(user, container, unpacked.MayGainRights),
            ["rlimits"] = new JsonArray([.. spec.Ulimits.Select(Limit)]),
            ["noNewPrivileges"] = !unpacked.MayGainRights,
        };
    }

    private static string NameOf(string variable) => variable.Split('=', 2)[0];

    // A user other than root keeps a capability across exec only if it is ambient.
    private static JsonObject CapabilitiesOf(ImageUser user, ContainerSpec container, bool mayGainRights)
    {
        string[] added = [.. container.Capabilities.Select(name => $"CAP_{name}")];
        var dropped = container.DroppedCapabilities.Select(name => $"CAP_{name}");
        string[] usual = container.LikeDocker ? [.. Capabilities, .. DockerCapabilities] : Capabilities;
        string[] all = [.. usual.Except(dropped).Union(added)];
        // Docker gives such a user none.
        var passedOn = container.LikeDocker ? [] : added;
        var (held, ambient) = user.User == 0 ? (all, []) : (passedOn, passedOn);
        return new()
        {
            ["bounding"] = Strings(all),
            ["permitted"] = Strings(held),
            ["effective"] = Strings(held),
            // Files give these, also after root has changed to another user.
            ["inheritable"] = Strings(mayGainRights ? passedOn : ambient),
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
}
