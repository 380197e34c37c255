using System.Globalization;

namespace Crux.Contracts.Instances;

/// <summary>Which lines of a node's consent a published port needs. It does no IO.</summary>
/// <remarks>A published port is forwarded, and so passes by the rules that guard the machine's own ports.</remarks>
public static class PortConsent
{
    public const string Word = "publish";

    /// <summary>The grant of a node whose firewall accepts by default. No line of a file gives it.</summary>
    public const string All = $"{Word} all";

    /// <summary>In one file, with its ranges. Each is an attribute in the node's reports.</summary>
    public const int MaxPorts = 512;

    /// <summary>For the ports whose number the node chooses.</summary>
    private const string Chosen = "chosen";

    /// <summary>The grants of which a port needs one, the narrowest last; empty if it needs none.</summary>
    public static List<string> NeedsOf(InstanceSpec spec, PortSpec port)
    {
        var isLocal = port.Address.StartsWith("127.", StringComparison.Ordinal);
        // The port of the Crux library is not among the spec's. It has mutual TLS and the trust rules.
        if (!spec.Confined || !port.HasPublished || isLocal)
            return [];
        return [All, GrantOf(port.Published > 0 ? $"{port.Published}" : Chosen, port.Udp)];
    }

    /// <summary>The ports of a spec that must stay closed to other machines, each with the line that would open it.</summary>
    public static IEnumerable<(PortSpec Port, string Line)> FindClosed(InstanceSpec spec, IEnumerable<string> grants) =>
        from port in spec.Ports
        let needs = NeedsOf(spec, port)
        where needs.Count > 0 && !needs.Intersect(grants).Any()
        select (port, needs[^1]);

    /// <summary>One grant for each port of a line such as <c>publish 7000-7009 udp</c>; null if it is not valid.</summary>
    public static List<string>? Read(string[] words)
    {
        if (words is not ([Word, _] or [Word, _, "udp"]))
            return null;
        var isUdp = words.Length == 3;
        if (words[1] == Chosen)
            return [GrantOf(Chosen, isUdp)];
        var ends = words[1].Split('-').Select(NumberOf).ToList();
        var count = ends[^1] - ends[0] + 1;
        if (ends.Count > 2 || ends.Contains(0) || count is < 1 or > MaxPorts)
            return null;
        return [.. Enumerable.Range(ends[0], count).Select(number => GrantOf($"{number}", isUdp))];
    }

    private static int NumberOf(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static string GrantOf(string port, bool isUdp) => $"{Word} {port}{(isUdp ? " udp" : "")}";
}
