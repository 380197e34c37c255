using Crux.Khan.Model;
using Crux.Placement.Lists;

namespace Crux.Placement.Hordes;

/// <summary>What a horde can deny or warn of. It does no IO.</summary>
public static class AdmissionRules
{
    /// <summary>The modes of a rule.</summary>
    public const string Allow = "allow", Warn = "warn", Deny = "deny";

    internal const string OverQuota = "over-quota";

    private const string OtherPublishers = "other-publishers", Containers = "containers", AbsoluteExec = "absolute-exec", FixedPorts = "fixed-ports", NoLimits = "no-limits";

    /// <summary>The names of the rules.</summary>
    public static IReadOnlyList<string> All { get; } = [OverQuota, OtherPublishers, Containers, AbsoluteExec, FixedPorts, NoLimits];

    /// <summary>The modes, the mildest first.</summary>
    public static IReadOnlyList<string> Modes { get; } = [Allow, Warn, Deny];

    /// <summary>A quota and a list of publishers are enforced by default. Everything else is allowed.</summary>
    public static string ModeOf(HordeSettings settings, string rule) => settings.Rules.GetValueOrDefault(rule, rule is OverQuota or OtherPublishers ? Deny : Allow);

    /// <summary>An amount of "cpu", "memory" or "instances" in words.</summary>
    public static string Amount(string resource, long amount) => resource switch
    {
        "cpu" => FormattableString.Invariant($"{amount / 1e3:0.###}"),
        "memory" => FormattableString.Invariant($"{amount / (double)(1 << 20):0.#}MiB"),
        _ => $"{amount}",
    };

    internal static Resources? QuotaOf(HordeSettings settings) => new Resources(settings.CpuMillis, settings.MemoryBytes, settings.Instances) is var quota && quota != default ? quota : null;

    /// <summary>The rules that a service breaks by itself.</summary>
    /// <param name="signatures">With the hordes of <paramref name="intent"/>.</param>
    internal static IEnumerable<Violation> Check(ListedService service, Intent intent, Signatures signatures)
    {
        if (intent.Hordes.SettingsOf(service.Horde) is not { } settings)
            return [];
        var (program, isImage) = (service.Statement.Program, service.Artifact.Exec == ListFormat.ImageExec);
        var hasAbsoluteCheck = program.Check?.Command is [{ Parts: [{ IsVariable: true } or { Text: ['/', ..] }, ..] }, ..];
        (string Rule, bool IsBroken, string What)[] checks =
        [
            (OverQuota, settings.CpuMillis > 0 && program.CpuMillis == 0, "has no 'cpu' line, which the quota needs"),
            (OverQuota, settings.MemoryBytes > 0 && program.MemoryBytes == 0, "has no 'memory' line, which the quota needs"),
            (OtherPublishers, settings.Publishers.Count > 0 && !IsFromPublisher(), $"runs a program that was not published by {string.Join(" or ", settings.Publishers.Values)}"),
            (Containers, isImage, "is a container"),
            (AbsoluteExec, !isImage && ((program.Executable ?? service.Artifact.Exec) is ['/', ..] || hasAbsoluteCheck), "runs a program by its absolute path"),
            (FixedPorts, program.FixedPorts.Any(), "has a fixed port"),
            (NoLimits, program.CpuMillis == 0 || program.MemoryBytes == 0, "lacks a 'cpu' or a 'memory' line"),
        ];
        return checks.Where(it => it.IsBroken).SelectMany(it => Report(settings, it.Rule, $"'{service.Name}' {it.What}"));

        bool IsFromPublisher() =>
            intent.Published.GetValueOrDefault($"{IntentKeys.Muster}{service.Horde}/{HordeNames.LocalOf(service.Name)}/{HordeNames.LocalOf(service.Instance)}") is { Published: { } record } document
            && record.Horde == service.Horde && ListFormat.Qualify(service.Horde, ListFormat.ArtifactOf(record)).Equals(service.Artifact)
            && settings.Publishers.ContainsKey(document.Signed!.Signer.ToString()) && signatures.CheckArtifact(document) is null;
    }

    /// <summary>The verdict on a change of what a horde asks for. One that is over its quota may still shrink.</summary>
    internal static AdmissionVerdict Judge(HordeSettings settings, Resources before, Resources after)
    {
        QuotaUse[] uses =
        [
            new() { Resource = "cpu", Limit = settings.CpuMillis, Before = before.CpuMillis, After = after.CpuMillis },
            new() { Resource = "memory", Limit = settings.MemoryBytes, Before = before.MemoryBytes, After = after.MemoryBytes },
            new() { Resource = "instances", Limit = settings.Instances, Before = before.Instances, After = after.Instances },
        ];
        var exceeded = uses.Where(it => it.Limit > 0 && it.After > Math.Max(it.Limit, it.Before))
            .Select(it => $"{it.Resource} would be {Amount(it.Resource, it.After)}, which is {Amount(it.Resource, it.After - it.Limit)} above the quota");
        return new() { Quotas = { uses }, Violations = { exceeded.SelectMany(text => Report(settings, OverQuota, text)) } };
    }

    /// <summary>Returns the warnings.</summary>
    /// <exception cref="Grpc.Core.RpcException">A violation is denied.</exception>
    internal static List<string> Enforce(string horde, IEnumerable<Violation> violations)
    {
        const int MaxNamed = 10;
        var isDenied = violations.ToLookup(it => it.Denied, it => $"{it.Text} ({it.Rule})");
        return isDenied.Contains(true)
            ? throw PlacementFault.Refused($"The horde '{horde}' denies this, so nothing was changed: {string.Join("; ", isDenied[true].Take(MaxNamed))}. See 'crux horde show {horde}'.")
            : [.. isDenied[false].Select(text => $"The horde '{horde}' warns: {text}.")];
    }

    private static IEnumerable<Violation> Report(HordeSettings settings, string rule, string text) =>
        ModeOf(settings, rule) is not Allow and var mode ? [new Violation { Rule = rule, Denied = mode == Deny, Text = text }] : [];
}
