using Crux.Khan.Model;
using Google.Protobuf.Collections;

namespace Crux.Intent.Hordes;

/// <summary>What a horde can deny or warn of. It does no IO.</summary>
public static class AdmissionRules
{
    /// <summary>The modes of a rule.</summary>
    public const string Allow = "allow",
        Warn = "warn",
        Deny = "deny";

    internal const string OverQuota = "over-quota";

    internal const string OtherPublishers = "other-publishers",
        Containers = "containers",
        AbsoluteExec = "absolute-exec",
        FixedPorts = "fixed-ports",
        NoLimits = "no-limits";

    public const string HostNetwork = "host-network",
        Mounts = "mounts",
        Devices = "devices",
        Capabilities = "capabilities";
    internal const string LinkLocal = "link-local";

    /// <summary>The rules that are stored in <see cref="HordeSettings.Rules"/>. Never add one.</summary>
    internal static IReadOnlyList<string> First { get; } =
    [OverQuota, OtherPublishers, Containers, AbsoluteExec, FixedPorts, NoLimits];

    /// <summary>The names of the rules.</summary>
    public static IReadOnlyList<string> All { get; } =
    [.. First, HostNetwork, LinkLocal, Mounts, Devices, Capabilities];

    /// <summary>The modes, the mildest first.</summary>
    public static IReadOnlyList<string> Modes { get; } = [Allow, Warn, Deny];

    /// <summary>By default a quota and a list of publishers are enforced, and what reaches beyond the horde is denied. All else is allowed.</summary>
    public static string ModeOf(HordeSettings settings, string rule) =>
        TableOf(settings, rule)
            .GetValueOrDefault(rule, rule is Containers or AbsoluteExec or FixedPorts or NoLimits ? Allow : Deny);

    /// <summary>Sets a rule in the table that stores it.</summary>
    public static void SetMode(HordeSettings settings, string rule, string mode) =>
        TableOf(settings, rule)[rule] = mode;

    /// <summary>An amount of "cpu", "memory", "disk" or "instances" in words.</summary>
    public static string Amount(string resource, long amount) =>
        resource switch
        {
            "cpu" => FormattableString.Invariant($"{amount / 1e3:0.###}"),
            "memory" => FormattableString.Invariant($"{amount / (double)(1 << 20):0.#}MiB"),
            "disk" => FormattableString.Invariant($"{amount / (double)(1 << 30):0.###}GiB"),
            _ => $"{amount}",
        };

    public static Resources? QuotaOf(HordeSettings settings) =>
        new Resources(settings.CpuMillis, settings.MemoryBytes, settings.Instances) is var quota && quota != default
            ? quota
            : null;

    /// <summary>The verdict on a change of what a horde asks for. One that is over its quota may still shrink.</summary>
    /// <param name="diskBytes">What <c>disk</c> lines and both copies of volumes take.</param>
    public static AdmissionVerdict Judge(
        HordeSettings settings,
        Resources before,
        Resources after,
        (long Before, long After) diskBytes = default
    )
    {
        List<QuotaUse> uses =
        [
            new()
            {
                Resource = "cpu",
                Limit = settings.CpuMillis,
                Before = before.CpuMillis,
                After = after.CpuMillis,
            },
            new()
            {
                Resource = "memory",
                Limit = settings.MemoryBytes,
                Before = before.MemoryBytes,
                After = after.MemoryBytes,
            },
            new()
            {
                Resource = "instances",
                Limit = settings.Instances,
                Before = before.Instances,
                After = after.Instances,
            },
        ];
        if (settings.DiskBytes > 0 || diskBytes != default)
            uses.Add(
                new()
                {
                    Resource = "disk",
                    Limit = settings.DiskBytes,
                    Before = diskBytes.Before,
                    After = diskBytes.After,
                }
            );
        var exceeded = uses.Where(it => it.Limit > 0 && it.After > Math.Max(it.Limit, it.Before))
            .Select(it =>
                $"{it.Resource} would be {Amount(it.Resource, it.After)}, which is {Amount(it.Resource, it.After - it.Limit)} above the quota"
            );
        return new()
        {
            Quotas = { uses },
            Violations = { exceeded.SelectMany(text => Report(settings, OverQuota, text)) },
        };
    }

    internal static IEnumerable<Violation> Report(HordeSettings settings, string rule, string text) =>
        ModeOf(settings, rule) is not Allow and var mode
            ?
            [
                new Violation
                {
                    Rule = rule,
                    Denied = mode == Deny,
                    Text = text,
                },
            ]
            : [];

    private static MapField<string, string> TableOf(HordeSettings settings, string rule) =>
        All.Contains(rule) && !First.Contains(rule) ? settings.LaterRules : settings.Rules;
}
