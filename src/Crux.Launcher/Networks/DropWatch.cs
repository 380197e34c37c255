using System.Globalization;
using System.Text.RegularExpressions;

namespace Crux.Launcher.Networks;

/// <summary>Tells from the counters of <see cref="NodeRules"/> whether another firewall drops what Crux lets through. It does no IO.</summary>
internal sealed partial class DropWatch
{
    /// <summary>A warning ends when a connection passes, or after this time without a dropped one.</summary>
    private const int RememberMs = 10 * 60_000;

    private static readonly (string Name, string Words)[] Directions =
    [
        (NodeRules.Outbound, "outbound connections of private networks"),
        (NodeRules.Inbound, "connections to published ports"),
    ];

    private readonly Dictionary<string, long> _counts = [],
        _notPassed = [],
        _droppedAtMs = [];
    private string? _namedChain;

    /// <summary>Whether <see cref="Warning"/> has something to say.</summary>
    public bool SeesDrops => _droppedAtMs.Count > 0;

    [GeneratedRegex(@"counter (\w+) \{\s*packets (\d+)")]
    private static partial Regex Counter { get; }

    [GeneratedRegex(
        @"^table (\w+ \S+) \{|chain (\S+) \{\s*type filter hook forward [^\n]*policy drop",
        RegexOptions.Multiline
    )]
    private static partial Regex TableOrDroppingChain { get; }

    /// <summary>Call it when the counters start from zero again.</summary>
    public void Reset() => _counts.Clear();

    /// <param name="table">The listing of Crux's table.</param>
    public void Observe(string table, long nowMs)
    {
        var counts = Counter
            .Matches(table)
            .ToDictionary(it => it.Groups[1].Value, it => long.Parse(it.Groups[2].Value, CultureInfo.InvariantCulture));
        foreach (var (name, _) in Directions)
        {
            var (offered, passed) = (Growth($"{name}_offered"), Growth($"{name}_passed"));
            _notPassed[name] = passed > 0 ? 0 : _notPassed.GetValueOrDefault(name) + offered;
            // One packet may be between the two counters. TCP repeats a dropped one.
            if (offered > 0 && _notPassed[name] > 1)
                _droppedAtMs[name] = nowMs;
            if (passed > 0 || nowMs - _droppedAtMs.GetValueOrDefault(name) > RememberMs)
                _droppedAtMs.Remove(name);
        }
        _namedChain = SeesDrops ? _namedChain : null;

        long Growth(string counter)
        {
            var before = _counts.GetValueOrDefault(counter);
            return (_counts[counter] = counts.GetValueOrDefault(counter)) - before;
        }
    }

    /// <summary>Null if the chain that the last warning has named is gone. The drops are then forgotten.</summary>
    /// <param name="chains">The output of <c>nft list chains</c>.</param>
    public string? Warning(string chains)
    {
        var named = _namedChain;
        _namedChain = DroppingChain(chains);
        if (named is not null && _namedChain is null)
        {
            _droppedAtMs.Clear();
            _notPassed.Clear();
            return null;
        }
        var what = string.Join(
            " and ",
            Directions.Where(it => _droppedAtMs.ContainsKey(it.Name)).Select(it => it.Words)
        );
        var cause = _namedChain is { } chain
            ? $": {chain} drops forwarded packets by default"
            : " when it forwards them";
        return $"This machine's firewall drops {what}{cause}. Crux changes no rule but its own. "
            + $"Allow forwarding from the interfaces {Links.Prefix}*, and to them for each port that should be open, "
            + "as docs/reference/networks.md shows.";
    }

    private static string? DroppingChain(string chains)
    {
        var table = "";
        foreach (var groups in TableOrDroppingChain.Matches(chains).Select(match => match.Groups))
        {
            if (groups[1].Success)
                table = groups[1].Value;
            else if (!table.StartsWith("ip6", StringComparison.Ordinal))
                return $"the chain {groups[2].Value} of the table {table}";
        }
        return null;
    }
}
