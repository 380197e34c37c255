using Crux.Intent.Lists;
using static Crux.Intent.Hordes.AdmissionRules;

namespace Crux.Intent.Snapshots;

/// <summary>Holds one service against the rules of its horde.</summary>
public static class AdmissionChecks
{
    /// <summary>The rules that a service breaks by itself.</summary>
    /// <param name="signatures">With the hordes of <paramref name="intent"/>.</param>
    public static IEnumerable<Violation> Check(ListedService service, IntentSnapshot intent, Signatures signatures)
    {
        if (intent.Hordes.SettingsOf(service.Horde) is not { } settings)
            return [];
        var (program, isImage) = (service.Statement.Program, service.Artifact.Exec == ListFormat.ImageExec);
        var hasAbsoluteCheck =
            program.Check?.Command is [{ Parts: [{ IsVariable: true } or { Text: ['/', ..] }, ..] }, ..];
        var main = program.Beside is null
            ? null
            : intent.Services.FirstOrDefault(other => other.Name == program.Beside);
        var isPrivate = program.Network.IsPrivate || (main?.Statement.Program ?? program).Network.IsPrivate;
        // The default of this rule reaches a service together with the default of a private network.
        var judgesNetwork = program.Network.IsConfined || settings.LaterRules.ContainsKey(HostNetwork);
        (string Rule, bool IsBroken, string What)[] checks =
        [
            (OverQuota, settings.CpuMillis > 0 && program.CpuMillis == 0, "has no 'cpu' line, which the quota needs"),
            (
                OverQuota,
                settings.MemoryBytes > 0 && program.MemoryBytes == 0,
                "has no 'memory' line, which the quota needs"
            ),
            (
                OtherPublishers,
                settings.Publishers.Count > 0 && !IsFromPublisher(),
                $"runs a program that was not published by {string.Join(" or ", settings.Publishers.Values)}"
            ),
            (Containers, isImage, "is a container"),
            (Mounts, program.Container.Mounts.Count > 0, "mounts a path of its node"),
            (Devices, program.Container.Devices.Count > 0, "uses a device of its node"),
            (Capabilities, program.Container.Capabilities.Count > 0, "asks for a capability"),
            (Capabilities, program.Container.HasHostPid, "sees the processes of its node"),
            (HostNetwork, program.Container.Names.OfNode.Count > 0, "connects to the ports of its node"),
            (
                AbsoluteExec,
                !isImage && ((program.Executable ?? service.Artifact.Exec) is ['/', ..] || hasAbsoluteCheck),
                "runs a program by its absolute path"
            ),
            (
                FixedPorts,
                program.Network.Ports.Any(port => port.Published > 0)
                    || (!isPrivate && program.Ports.Any(port => port.Number > 0)),
                "has a fixed port"
            ),
            (NoLimits, program.CpuMillis == 0 || program.MemoryBytes == 0, "lacks a 'cpu' or a 'memory' line"),
            (HostNetwork, judgesNetwork && !isPrivate && program.Beside is null, "shares its node's network"),
            (
                LinkLocal,
                program.Network.ReachesLinkLocal,
                "has 'outbound link-local', and so may read its node's credentials in a cloud"
            ),
        ];
        return checks
            .Where(it => it.IsBroken)
            .SelectMany(it => Report(settings, it.Rule, $"'{service.Name}' {it.What}"));

        bool IsFromPublisher() =>
            intent.Published.GetValueOrDefault(
                $"{IntentKeys.Muster}{service.Horde}/{HordeNames.LocalOf(service.Name)}/{HordeNames.LocalOf(service.Instance)}"
            )
                is { Published: { } record } document
            && record.Horde == service.Horde
            && ListFormat.Qualify(service.Horde, ListFormat.ArtifactOf(record)).Equals(service.Artifact)
            && settings.Publishers.ContainsKey(document.Signed!.Signer.ToString())
            && signatures.CheckArtifact(document) is null;
    }
}
