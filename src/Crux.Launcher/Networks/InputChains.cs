using System.Text.RegularExpressions;

namespace Crux.Launcher.Networks;

/// <summary>Tells from a firewall's listing whether it drops new IPv4 connections that no rule allows. It does no IO.</summary>
/// <remarks>ufw says so with a policy, and firewalld with a last rule. In doubt it answers yes, which only asks for a line of consent.</remarks>
internal sealed partial class InputChains
{
    // Parts of a rule that hold for every packet to this machine.
    private const string AlwaysInNft =
        """counter( packets \d+ bytes \d+)?|comment ".*"|log( (prefix ".*?"|level \w+|flags \w+))*|fib daddr type local""";
    private const string AlwaysInIptables = """-m comment --comment (".*?"|\S+)|-m addrtype --dst-type LOCAL""";

    // Matches that single out no port and no client.
    private const string BroadInNft =
        """iif(name)? ((!= )?\{.*?\}|!= \S+|(?!"lo")\S+)|ct state \S*new\S*|(meta l4proto|ip protocol) (tcp|udp|\{.*?\})|meta nfproto ipv4""";
    private const string BroadInIptables =
        @"! -i \S+|-i (?!lo\b)\S+|-m (state|conntrack) --\w*state \S*NEW\S*|-[pm] (tcp|udp)";

    private readonly Dictionary<string, List<Rule>> _rules = [];
    private readonly Dictionary<string, bool> _hasDropPolicy = [];

    private enum Verdict
    {
        Accept,
        Return,
        Drop,
        Jump,
    }

    private bool Drops => _hasDropPolicy.Any(chain => Follow(chain.Key, []) ?? chain.Value);

    [GeneratedRegex($@"(?<!\S)({AlwaysInNft}|{AlwaysInIptables})(?!\S)")]
    private static partial Regex Always { get; }

    [GeneratedRegex($@"(?<!\S)({BroadInNft}|{BroadInIptables})(?!\S)")]
    private static partial Regex Broad { get; }

    /// <param name="ruleset">The output of <c>nft list ruleset</c>.</param>
    public static bool NftDrops(string ruleset)
    {
        var chains = new InputChains();
        var (table, chain) = ("", "");
        foreach (var line in ruleset.Split('\n', StringSplitOptions.TrimEntries))
        {
            var words = line.Split(' ');
            if (words is ["table", var family, var name, "{", ..])
                table =
                    family is "ip" or "inet" && !name.StartsWith("crux_", StringComparison.Ordinal)
                        ? $"{family} {name} "
                        : "";
            else if (line == "flags dormant")
                table = "";
            else if (words is ["chain", _, "{", ..])
                chain = table.Length > 0 ? table + words[1] : "";
            else if (line == "}")
                chain = "";
            else if (chain.Length > 0 && line.StartsWith("type filter hook input ", StringComparison.Ordinal))
                chains._hasDropPolicy[chain] = line.Contains("policy drop", StringComparison.Ordinal);
            else if (chain.Length > 0)
                chains.Add(chain, line, table);
        }

        return chains.Drops;
    }

    /// <param name="table">The output of <c>iptables-save -t filter</c>.</param>
    public static bool IptablesDrops(string table)
    {
        var chains = new InputChains();
        foreach (var line in table.Split('\n'))
        {
            if (line.StartsWith(":INPUT ", StringComparison.Ordinal))
                chains._hasDropPolicy["INPUT"] = line.StartsWith(":INPUT DROP", StringComparison.Ordinal);
            else if (line.Split(' ', 3) is ["-A", var chain, var rule])
                chains.Add(chain, rule, table: "");
        }

        return chains.Drops;
    }

    // A rule about some ports or clients is left out.
    private void Add(string chain, string line, string table)
    {
        var matches = Always.Replace(line, "");
        var words = Broad.Replace(matches, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var isForAll = !Broad.IsMatch(matches);
        Rule? rule = words switch
        {
            ["drop" or "reject", ..] or ["-j", "DROP" or "REJECT", ..] => new(Verdict.Drop),
            ["#", "xt_REJECT"] or ["xt", "target", "REJECT" or "\"REJECT\""] => new(Verdict.Drop),
            ["accept"] or ["-j", "ACCEPT"] when isForAll => new(Verdict.Accept),
            ["return"] or ["-j", "RETURN"] when isForAll => new(Verdict.Return),
            ["jump" or "goto" or "-j" or "-g", var target] => new(Verdict.Jump, table + target),
            _ => null,
        };
        if (rule is null)
            return;
        _rules.TryAdd(chain, []);
        _rules[chain].Add(rule);
    }

    // True for a drop, false for an accept, and null if the chain returns.
    private bool? Follow(string chain, HashSet<string> seen)
    {
        foreach (var rule in seen.Add(chain) ? _rules.GetValueOrDefault(chain, []) : [])
        {
            if (rule.Verdict == Verdict.Drop || (rule.Verdict == Verdict.Jump && Follow(rule.Target, seen) == true))
                return true;
            if (rule.Verdict != Verdict.Jump)
                return rule.Verdict == Verdict.Accept ? false : null;
        }

        return null;
    }

    private sealed record Rule(Verdict Verdict, string Target = "");
}
