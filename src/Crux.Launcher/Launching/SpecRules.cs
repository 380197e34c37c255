using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;

namespace Crux.Launcher.Launching;

/// <summary>Validates a spec. The launcher relies on nothing that the node has checked.</summary>
public static class SpecRules
{
    public const int MaxIdLength = 128,
        MaxPorts = 256,
        MaxSpecBytes = 96 * 1024,
        MaxFilesBytes = FolderRules.MaxTotalBytes;

    private const int MaxOfAKind = 32,
        MaxUses = 1_000,
        MaxSignal = 31;

    /// <summary>What is wrong with <paramref name="spec"/>; null if nothing is. The text never quotes an argument or a value.</summary>
    public static string? FindProblem(InstanceSpec spec)
    {
        var filesBytes =
            spec.Files.Sum(file => file.CalculateSize()) + spec.Folders.Sum(folder => folder.CalculateSize());
        if (filesBytes > MaxFilesBytes)
            return $"The templates and folders of an instance may take {MaxFilesBytes / 1024} KiB with their values. Publish large files with the program.";
        // The names have a limit of their own, and grow with the other services of the list.
        var namesBytes = spec.Uses.Where(use => use.Name.Length > 0).Sum(use => use.CalculateSize());
        // These only say which secrets the values have come from. The process gets none of it.
        var referenceBytes = spec.Secrets.Sum(secret => secret.CalculateSize());
        if (spec.CalculateSize() - filesBytes - namesBytes - referenceBytes > MaxSpecBytes)
            return $"The command and environment of an instance may take {MaxSpecBytes / 1024} KiB. Put large values in a file.";
        if (
            spec.Id.Length is 0 or > MaxIdLength
            || spec.Id is "." or ".."
            || !spec.Id.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
        )
            return $"An instance id needs 1 to {MaxIdLength} letters, digits, '-', '_' or '.'.";
        if (
            !InstanceName.TryParse(spec.Instance, out _, out var problem)
            || (spec.Artifact.Length > 0 && !Checksum.TryParse(spec.Artifact, out _, out problem))
        )
            return problem;
        if (spec.Command.Count == 0)
            return "The instance has no command. Add an 'exec' line, or publish it with --exec.";
        if (spec.CpuMillis < 0 || spec.MemoryBytes < 0 || spec.StopWithinMs < 0 || spec.DrainWithinMs < 0)
            return "The limits 'cpu', 'memory' and 'stop within' can't be negative.";
        if (spec.MaxProcesses is < 0 or > Linux.Cgroup.MaxTasks || spec.StartAttempts < 0)
            return $"'processes' can be {Linux.Cgroup.MaxTasks} at most, and neither that nor 'attempts' can be negative.";
        if (spec.Environment.Any(variable => !IsVariableName(variable.Name)))
            return "The name of an environment variable needs letters, digits, '_', '.', ':' or '-', and must start with a letter or '_'.";
        return FindPortProblem(spec)
            ?? FindCheckProblem(spec)
            ?? FindResourceProblem(spec)
            ?? FindTextProblem(spec)
            ?? ContainerRules.FindProblem(spec);
    }

    /// <summary>The limit of its cgroup, in which a container's runtime is one more process; 0 for the default.</summary>
    public static int MaxTasksOf(InstanceSpec spec) =>
        spec is { Image: true, MaxProcesses: > 0 } ? spec.MaxProcesses + 1 : spec.MaxProcesses;

    /// <summary>A copy without anything that may hold a secret.</summary>
    public static InstanceSpec Summarize(InstanceSpec spec)
    {
        var summary = spec.Clone();
        summary.Command.Clear();
        summary.Environment.Clear();
        summary.Files.Clear();
        summary.Folders.Clear();
        summary.Layers.Clear();
        summary.Check?.Command.Clear();
        return summary;
    }

    private static bool IsInner(string path) =>
        !path.Contains('\0') && path.Split('/').All(part => part is not ("" or "." or ".."));

    private static string? FindResourceProblem(InstanceSpec spec)
    {
        if (
            spec.Volumes.Count + spec.NamedVolumes.Count > MaxOfAKind
            || spec.Files.Count > MaxOfAKind
            || spec.Uses.Count > MaxUses
        )
            return $"An instance may have {MaxOfAKind} each of volumes and files, and {MaxUses} 'uses'.";
        if (
            spec.ChangeSignal is < 0 or > MaxSignal
            || (spec.Image && spec.Artifact.Length == 0)
            || !spec
                .Listed.Concat(spec.Uses.Select(use => use.Service))
                .All(name => Selector.TryParse(name, out _, out _))
        )
            return "The instance's signal, its image or the name of another service is not valid.";
        if (
            !spec.Uses.All(use =>
                use.Name.Length == 0 ? IsLoopback(use.Address) : spec.PrivateNetwork && IsHostName(use)
            )
        )
            return "'uses' needs an IPv4 loopback address and a port, or in a private network a host name.";
        if (
            !IsHostName(spec.HostName)
            || !spec.Hosts.All(host =>
                host.Name.Length > 0
                && IsHostName(host.Name)
                && (host.Address.Length == 0 || System.Net.IPAddress.IsValid(host.Address))
            )
            || !spec.Ports.All(port => IsAddress(port.Address))
            || !IsAddress(spec.Address)
        )
            return "'hostname', 'host' and 'publish … on' need host names and addresses.";
        if (
            spec.Volumes.Select(volume => VolumeId.Of(spec, volume))
                .Distinct()
                .Count(id => VolumeId.TryParse(id.ToString(), out var read) && read == id) < spec.Volumes.Count
        )
            return "Each volume needs a name of its own, of letters, digits, '-' and '_'.";
        if (
            !spec.NamedVolumes.All(IsOfHorde)
            || spec.AllVolumes.Count(it => it.Owner.Length > 0) > spec.NamedVolumes.Count
        )
            return "Only a named volume has an owner, and that must be in the instance's horde.";
        // For a process, a mount at a chosen path could replace a program that the launcher runs as root.
        if (
            spec.AllVolumes.Any(volume => volume.Path.Length > 0 && !IsInContainer(volume.Path))
            || InstanceFiles.PathsOf(spec).Any(path => !IsInner(path) && !IsInContainer(path))
        )
            return "The path of a volume or a file leads outside the instance. Only a container has absolute paths, and none may contain '..'.";
        return FindFolderProblem(spec);

        bool IsOfHorde(VolumeSpec volume) =>
            VolumeId.In(volume.Owner, volume.Name) is { Service: { } service }
            && HordeNames.HordeOf(service) == HordeNames.HordeOf(spec.Instance);

        bool IsInContainer(string path) => spec.Image && path is ['/', .. var rest] && IsInner(rest);
    }

    private static string? FindFolderProblem(InstanceSpec spec)
    {
        if (spec.Files.Any(file => file.Mode > (uint)Modes.Open))
            return "The mode of a file can be 0777 at most.";
        if (spec.Folders.Count > MaxOfAKind)
            return $"An instance may have {MaxOfAKind} folders.";
        if (spec.ArchivedFolders.Any(folder => !spec.Image || folder.Path is not ['/', ..]))
            return "Only a container can have a large folder, and at an absolute path.";
        // Otherwise the launcher could write one through a symbolic link of the other. It writes nothing into an archive.
        var paths = InstanceFiles.PathsOf(spec).Select(Normal).ToList();
        var written = spec
            .Files.Select(file => file.Path)
            .Concat(spec.InlineFolders.Select(it => it.Path))
            .Select(Normal)
            .ToList();
        if (
            spec.InlineFolders.Select(folder => Normal(folder.Path))
                .Any(own =>
                    paths.Count(other => Holds(own, other)) > 1 || written.Count(other => Holds(other, own)) > 1
                ) || spec.ArchivedFolders.Any(folder => paths.Count(other => other == Normal(folder.Path)) > 1)
        )
            return "A folder overlaps with a file or another folder.";
        return spec.Folders.Select(FolderRules.FindProblem).FirstOrDefault(it => it is not null) is { } problem
            ? $"A folder can't be used. {problem}"
            : null;

        static string Normal(string path) => $"{path.TrimStart('/')}/";

        static bool Holds(string outer, string inner) => inner.StartsWith(outer, StringComparison.Ordinal);
    }

    // These go into firewall rules and /etc/hosts.
    private static bool IsLoopback(string text) =>
        NetAddress.TryParse(text, out var address)
        && address is { IsV4: true, IsLoopback: true, Port: > 0 }
        && address.ToString() == text;

    private static bool IsAddress(string text) =>
        text.Length == 0
        || (NetAddress.TryParse($"{text}:1", out var address) && address.IsV4 && address.ToString() == $"{text}:1");

    private static bool IsHostName(UseSpec use) =>
        use.Address.Length == 0 && use.Place < Launcher.Networks.InstanceRange.Names.Size && IsHostName(use.Name);

    private static bool IsHostName(string name) =>
        name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_' or '.');

    private static bool IsVariableName(string name) =>
        name.Length > 0
        && (char.IsAsciiLetter(name[0]) || name[0] == '_')
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or ':' or '-');

    private static string? FindPortProblem(InstanceSpec spec)
    {
        if (spec.Ports.Count > MaxPorts)
            return $"An instance may have {MaxPorts} ports.";
        if (spec.Ports.Any(port => !NameRules.Holds(port.Name) || port.Number is < 0 or > ushort.MaxValue))
            return $"A port needs a name of {NameRules.InWords}, and a number up to {ushort.MaxValue}.";
        if (
            spec.Ports.Any(port =>
                port.Published is < 0 or > ushort.MaxValue || ((port.HasPublished || port.Udp) && !spec.PrivateNetwork)
            )
        )
            return $"'udp' and 'publish' need a private network, and a number up to {ushort.MaxValue}.";
        return spec.Ports.DistinctBy(port => CommandLine.PortVariable(port.Name)).Count() < spec.Ports.Count
            ? "Two ports have the same name. Rename one."
            : null;
    }

    private static string? FindCheckProblem(InstanceSpec spec) =>
        spec.Check switch
        {
            null or { Kind: CheckKind.None } => null,
            { Kind: CheckKind.Exec } => spec.Check.Command.Count == 0 ? "The exec check has no command." : null,
            { Kind: not (CheckKind.Http or CheckKind.Tcp or CheckKind.Grpc) } =>
                "This node does not know that kind of check. Upgrade fulcrum.",
            _ when spec.Ports.All(port => port.Name != spec.Check.Port) =>
                "The check names a port that the instance does not have. Add a 'port' line.",
            { Kind: CheckKind.Http, Path: [not '/', ..] } => "The path of an HTTP check must start with '/'.",
            _ => null,
        };

    private static string? FindTextProblem(InstanceSpec spec)
    {
        var known = CommandLine.Variables(
            spec,
            "",
            "",
            "",
            spec.Ports.ToDictionary(port => port.Name, port => port.Number),
            _ => ""
        );
        var parts = spec
            .Command.Concat(spec.Check?.Command ?? [])
            .Concat(spec.Environment.Select(variable => variable.Value ?? new()))
            .SelectMany(template => template.Parts)
            .ToList();
        if (spec.Function.Contains('\0') || parts.Any(part => part.Literal.Contains('\0')))
            return "An argument or a value contains a NUL character, which Linux can't pass to a program.";
        parts.AddRange(
            spec.Files.SelectMany(file => file.Content?.Parts ?? []).Where(part => FileRenderer.ServiceOf(part) is null)
        );
        return parts.FirstOrDefault(part => part.HasVariable && !known.ContainsKey(part.Variable)) is { } unknown
            ? $"${{{unknown.Variable}}} is not known. Use one of: {string.Join(", ", known.Keys)}."
            : null;
    }
}
