namespace Crux.Contracts.Instances;

/// <summary>Reads a node's consent, and says which of its lines a container needs. It does no IO.</summary>
/// <remarks>A grant is a line in standard spelling, such as <c>mount "/srv" read-only</c>, <c>device "/dev/dri"</c> or <c>capability NET_ADMIN</c>.</remarks>
public static class ConsentRules
{
    /// <summary>Further lines are ignored. Each is an attribute in the node's reports.</summary>
    public const int MaxGrants = 64;

    /// <summary>The grants for a container that sees the node's processes, and for one that connects to the node's ports.</summary>
    public const string HostPid = "pid host",
        HostGateway = "host-gateway";

    /// <summary>As the source of a mount, it is only for reading, and its grant covers no other path.</summary>
    public const string WholeMachine = "/";

    private const string ReadOnly = " read-only";

    /// <summary>A line with an error grants nothing, and the others hold.</summary>
    /// <param name="file">Its path, for messages.</param>
    public static Consent Parse(string text, string file)
    {
        var consent = new Consent();
        foreach (
            var (index, line) in text.Split('\n')
                .Select(line => line.Trim())
                .Index()
                .Where(it => it.Item is [not '#', ..])
        )
        {
            var ports = PortConsent.Read(WordsOf(line));
            List<string>? grants = ports ?? (GrantOf(line) is { } grant ? [grant] : null);
            var alike = consent.Grants.Count(other =>
                other.StartsWith(PortConsent.Word, StringComparison.Ordinal) == (ports is not null)
            );
            if (grants is not null && alike + grants.Count <= (ports is null ? MaxGrants : PortConsent.MaxPorts))
                consent.Grants.AddRange(grants);
            else if (consent.Problem.Length == 0)
                consent.Problem =
                    $"Line {index + 1} of {file} is ignored. "
                    + (
                        grants is null
                            ? "Write mount \"/PATH\", mount \"/PATH\" read-only, device \"/dev/PATH\", capability NAME, pid host, host-gateway, address \"IP\", address none or publish PORT."
                            : $"The file may have {PortConsent.MaxPorts} ports and {MaxGrants} entries besides; name the directories above them."
                    );
        }

        return consent;
    }

    /// <summary>For each line of a container that needs consent: the grants of which one is enough, the narrowest last.</summary>
    public static IEnumerable<List<string>> NeedsOf(ContainerSpec? container) =>
        container is null
            ? []
            :
            [
                .. container.Mounts.Select(mount => GrantsFor(mount, isDevice: false).Select(it => it.Grant).ToList()),
                .. container.Devices.Select(device =>
                    GrantsFor(device, isDevice: true).Select(it => it.Grant).ToList()
                ),
                .. container.Capabilities.Select(name => new List<string> { $"capability {name}" }),
                .. container.HostPid
                    ?
                    [
                        [HostPid],
                    ]
                    : Array.Empty<List<string>>(),
                .. container.NodeNames.Count > 0
                    ?
                    [
                        [HostGateway],
                    ]
                    : Array.Empty<List<string>>(),
            ];

    /// <summary>The first grant that the container needs and lacks; null if there is none.</summary>
    public static string? FindMissing(ContainerSpec? container, IEnumerable<string> grants) =>
        NeedsOf(container).FirstOrDefault(enough => !enough.Intersect(grants).Any())?[^1];

    /// <summary>The granted path that the source must not leave. The caller has made sure that there is one.</summary>
    /// <remarks>It is the outermost, because a container that has that one may be able to replace an inner one.</remarks>
    public static string RootOf(MountSpec mount, bool isDevice, IEnumerable<string> grants) =>
        GrantsFor(mount, isDevice).First(it => grants.Contains(it.Grant)).Root;

    /// <summary>Whether it is absolute, is not the root, and has no <c>.</c>, <c>..</c> or empty part.</summary>
    public static bool IsPlainPath(string path) =>
        path is ['/', .. var rest]
        && !path.Any(char.IsControl)
        && rest.Split('/').All(part => part is not ("" or "." or ".."));

    /// <summary>Whether a node can consent to the source of this mount.</summary>
    public static bool IsMountable(MountSpec mount) =>
        IsPlainPath(mount.Source) || mount is { Source: WholeMachine, ReadOnly: true };

    /// <summary>Whether it is one of the two files with the node's time zone.</summary>
    public static bool IsTimeZone(string path) => path is "/etc/localtime" or "/etc/timezone";

    public static bool IsCapability(string name) =>
        name.Length > 0 && name.All(c => char.IsAsciiLetterUpper(c) || c == '_');

    private static IEnumerable<(string Root, string Grant)> GrantsFor(MountSpec mount, bool isDevice)
    {
        if (mount.Source == WholeMachine)
            yield return (WholeMachine, $"mount \"{WholeMachine}\"{ReadOnly}");
        var parts = mount.Source.Split('/', StringSplitOptions.RemoveEmptyEntries);
        for (var count = 1; count <= parts.Length; count++)
        {
            var root = "/" + string.Join('/', parts[..count]);
            var grant = $"{(isDevice ? "device" : "mount")} \"{root}\"";
            yield return (root, grant);
            if (mount.ReadOnly && !isDevice)
                yield return (root, grant + ReadOnly);
        }
    }

    // Null if the line is not valid.
    private static string? GrantOf(string line)
    {
        if (SharedAddressRules.ReadGrant(WordsOf(line)) is { } address)
            return address;
        var parts = line.Split('"');
        var (before, path) = (WordsOf(parts[0]), parts.ElementAtOrDefault(1)?.TrimEnd('/') ?? "");
        if (parts.Length == 1 || parts[0].Contains('#'))
        {
            if (string.Join(' ', before) is (HostPid or HostGateway) and var words)
                return words;
            var name = before is ["capability", var word]
                ? word.StartsWith("CAP_", StringComparison.Ordinal)
                    ? word[4..]
                    : word
                : "";
            return IsCapability(name) ? $"capability {name}" : null;
        }
        if (before is ["mount"] && parts is [_, WholeMachine, var rest] && WordsOf(rest) is ["read-only"])
            return $"mount \"{WholeMachine}\"{ReadOnly}";
        return parts.Length < 3 || (parts.Length > 3 && !parts[2].Contains('#')) || !IsPlainPath(path)
            ? null
            : (before, WordsOf(parts[2])) switch
            {
                (["mount"], []) => $"mount \"{path}\"",
                (["mount"], ["read-only"]) => $"mount \"{path}\"{ReadOnly}",
                (["device"], []) when $"{path}/".StartsWith("/dev/", StringComparison.Ordinal) => $"device \"{path}\"",
                _ => null,
            };
    }

    private static string[] WordsOf(string text) =>
        text.Split('#')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
}
