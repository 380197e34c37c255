using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Reads whether the machine's own firewall drops by default. It changes nothing.</summary>
/// <remarks>Thread-safe. It lists the rules only when they may have changed.</remarks>
internal static class MachineFirewall
{
    /// <summary>The least time between two listings. The old iptables don't say when they change.</summary>
    private const int LookMs = 1_000,
        LegacyLookMs = 5_000;

    private const string LegacyTables = "/proc/net/ip_tables_names";

    private static readonly Lock Gate = new();
    private static uint? s_generation;
    private static long s_lookAtMs,
        s_legacyLookAtMs;
    private static bool s_nftDrops,
        s_legacyDrops;

    /// <summary>False for a process that can't make private networks, and so publishes no port.</summary>
    public static bool DropsByDefault()
    {
        if (!NetworkTable.IsPossible)
            return false;
        lock (Gate)
        {
            try
            {
                ReadNft();
                ReadLegacy();
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                // The last answer holds.
            }

            return s_nftDrops || s_legacyDrops;
        }
    }

    private static void ReadNft()
    {
        var generation = Nft.ReadGeneration();
        if (generation == s_generation || Libc.BootMs < s_lookAtMs)
            return;
        s_lookAtMs = Libc.BootMs + LookMs;
        if (Nft.ListRuleset() is not { } ruleset)
            return;
        s_nftDrops = InputChains.NftDrops(ruleset);
        s_generation = generation;
    }

    private static void ReadLegacy()
    {
        if (Libc.BootMs < s_legacyLookAtMs)
            return;
        s_legacyLookAtMs = Libc.BootMs + LegacyLookMs;
        // To list a table that is not there would create it.
        if (!File.Exists(LegacyTables) || !File.ReadLines(LegacyTables).Contains("filter"))
            s_legacyDrops = false;
        else if (Nft.ListLegacyFilter() is { } table)
            s_legacyDrops = InputChains.IptablesDrops(table);
    }
}
