using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf.Collections;

namespace Crux.Launcher.Launching;

/// <summary>Computes the arguments and the environment of an instance's processes. It does no IO.</summary>
/// <param name="artifact">The unpacked artifact; null if there is none.</param>
/// <param name="socket">The node's socket, as the instance sees it.</param>
/// <param name="pathOf">Where a volume is on the machine.</param>
public sealed class CommandLine(
    StoredSpec stored,
    InstanceFolder folder,
    string? artifact,
    string socket,
    DotnetRuntime runtime,
    Func<VolumeSpec, string> pathOf
)
{
    public const string SystemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private readonly InstanceSpec _spec = stored.Start.Spec;

    /// <summary>The values of this instance's variables. A port may change between two runs.</summary>
    public Dictionary<string, string> Values =>
        Variables(
            _spec,
            _spec.Image ? ContainerPaths.Work : folder.Work,
            stored.Start.NodeName,
            stored.Start.NodeAddress,
            Ports,
            _spec.Image ? ContainerPaths.Of : pathOf
        );

    private IDictionary<string, int> Ports => PortMap.Inside(_spec, stored.Ports);

    /// <summary>What <c>${…}</c> may stand for.</summary>
    public static Dictionary<string, string> Variables(
        InstanceSpec spec,
        string directory,
        string nodeName,
        string nodeAddress,
        IDictionary<string, int> ports,
        Func<VolumeSpec, string> pathOf
    ) =>
        new(
            ports
                .Select(port => KeyValuePair.Create($"port.{port.Key}", $"{port.Value}"))
                .Concat(spec.AllVolumes.Select(volume => KeyValuePair.Create($"volume.{volume.Name}", pathOf(volume))))
        )
        {
            ["dir"] = directory,
            ["node.name"] = nodeName,
            ["node.address"] = nodeAddress,
            ["instance.index"] = $"{spec.Index}",
        };

    public static string PortVariable(string name) =>
        $"CRUX_PORT_{name.ToUpperInvariant().Replace('-', '_').Replace('.', '_')}";

    /// <summary>The instance's own process.</summary>
    /// <exception cref="InstanceRefusedException">The program can't be located.</exception>
    public Invocation Main(int run)
    {
        if (_spec.Function.Length == 0 || _spec.Image)
            return Program(_spec.Command, run);
        var assembly = Locate(Expand(_spec.Command[0]));
        return new(
            [runtime.Fulcrum, "plugin-host", assembly, _spec.Function, "--", .. _spec.Command.Skip(1).Select(Expand)],
            Environment(run),
            assembly
        );
    }

    /// <summary>The process of its exec check.</summary>
    /// <exception cref="InstanceRefusedException">The program can't be located.</exception>
    public Invocation Check(int run) => Program(_spec.Check.Command, run);

    /// <summary>A command of <c>crux exec</c>. Its program is looked for in the instance's PATH.</summary>
    public Invocation Exec(IReadOnlyList<string> command, int run) =>
        new(_spec.Image ? command : [Spawner.Tool("env"), "--", .. command], Environment(run));

    /// <summary>The main process of a one-off instance.</summary>
    public Invocation OneOff(ExecCall call, int run) =>
        _spec.Image && call.AfterEntrypoint
            ? Program(_spec.Command, run) with
            {
                Appended = call.Command,
            }
            : Exec(call.Command, run);

    private Invocation Program(RepeatedField<Template> command, int run)
    {
        if (_spec.Image)
            return new([.. command.Select(Expand)], Environment(run));
        string[] arguments = [Locate(Expand(command[0])), .. command.Skip(1).Select(Expand)];
        if (!arguments[0].EndsWith(".dll", StringComparison.OrdinalIgnoreCase))
            return new(arguments, Environment(run));
        return runtime.Root is { } root
            ? new([Path.Combine(root, "dotnet"), .. arguments], Environment(run), arguments[0])
            : throw new InstanceRefusedException(
                "This machine has no .NET runtime. Install the ASP.NET Core runtime, or publish the program with --self-contained."
            );
    }

    private string Locate(string program)
    {
        if (Path.IsPathRooted(program))
            return program;
        if (artifact is null)
            throw new InstanceRefusedException(
                $"'{program}' is not an absolute path, and the instance has no artifact. Write the full path, or publish the program."
            );
        var path = Path.GetFullPath(program, artifact);
        return path.StartsWith(artifact + "/", StringComparison.Ordinal)
            ? path
            : throw new InstanceRefusedException($"'{program}' is outside the artifact. Name a file in it.");
    }

    private string Expand(Template? template) =>
        string.Concat(
            (template ?? new()).Parts.Select(part => part.HasVariable ? Values[part.Variable] : part.Literal)
        );

    private Dictionary<string, string> Environment(int run)
    {
        var variables = new Dictionary<string, string>
        {
            ["CRUX_INSTANCE"] = HordeNames.LocalOf(_spec.Instance),
            ["CRUX_INSTANCE_INDEX"] = $"{_spec.Index}",
            ["CRUX_NODE_NAME"] = stored.Start.NodeName,
            ["CRUX_NODE_ADDRESS"] = stored.Start.NodeAddress,
            ["CRUX__SOCKET"] = socket,
            ["CRUX__CLIENTNAME"] = HordeNames.LocalOf(_spec.Instance),
        };
        // A container has those of its image instead.
        if (!_spec.Image)
            (variables["PATH"], variables["LANG"], variables["HOME"], variables["TMPDIR"], variables["USER"]) = (
                SystemPath,
                "C.UTF-8",
                folder.Work,
                folder.Temp,
                _spec.Instance
            );
        if (runtime.Root is not null && !_spec.Image)
            variables["DOTNET_ROOT"] = runtime.Root;
        if (artifact is not null)
            (variables["CRUX_ARTIFACT_DIR"], variables["CRUX__ARTIFACT"]) = (artifact, _spec.Artifact);
        foreach (var (name, number) in Ports)
            variables[PortVariable(name)] = $"{number}";
        // The library registers the node's address with the port that it binds, so that port is published under the same number.
        if (_spec.PrivateNetwork && stored.Ports.TryGetValue(PortMap.Library, out var library))
            variables["CRUX__BIND"] = $"*:{library}";
        foreach (var variable in _spec.Environment)
            variables[variable.Name] = Expand(variable.Value);
        variables["CRUX__INSTANCEID"] = RegistryId.Of(stored.User, run);
        if (HordeNames.HordeOf(_spec.Instance) is { Length: > 0 } horde)
            variables[HordeNames.Variable] = horde;
        return variables;
    }
}
