using System.Buffers.Binary;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Runs the program nft in the calling thread's network namespace.</summary>
internal static class Nft
{
    private const string Program = "nft";

    public static bool IsInstalled => Spawner.FindTool(Program) is not null;

    /// <summary>Applies a script as one transaction.</summary>
    /// <exception cref="IOException">It fails.</exception>
    public static void Apply(string script)
    {
        if (Run(["-f", "-"], script) is (false, var output))
            throw new IOException($"nft refuses Crux's firewall rules: {output.Split('\n')[0]}");
    }

    /// <summary>Returns false if the script has changed nothing, because nft refuses it.</summary>
    public static bool TryApply(string script) => Run(["-f", "-"], script).Succeeded;

    /// <summary>The output of <c>nft list</c>; null if it fails.</summary>
    public static string? List(params string[] what) =>
        Run(["list", .. what], "") is (true, var output) ? output : null;

    /// <summary>All tables, without the elements of their sets; null if that fails.</summary>
    public static string? ListRuleset() =>
        Run(["--terse", "list", "ruleset"], "") is (true, var output) ? output : null;

    /// <summary>The table "filter" of the iptables that don't use nftables; null if it can't be read.</summary>
    public static string? ListLegacyFilter()
    {
        var path = Spawner.FindTool("iptables-legacy-save") ?? Spawner.FindTool("iptables-save");
        return path is not null && NetworkTool.Run(path, ["-t", "filter"]) is (true, var output) ? output : null;
    }

    /// <summary>Changes with every transaction of any program. It is much cheaper than a listing.</summary>
    public static uint ReadGeneration()
    {
        const ushort GetGeneration = (10 << 8) | 16,
            Id = 1,
            HeadBytes = 4;
        using var kernel = new Netlink(Netlink.Netfilter);
        var generation = 0u;
        kernel.Ask(new NetlinkMessage(GetGeneration, 0, new byte[HeadBytes]), "read the firewall's generation", reply =>
            generation = BitConverter.ToUInt32(NetlinkMessage.Find(reply[HeadBytes..], Id))
        );
        return generation;
    }

    /// <summary>The packets that each element of a set has counted. Its key is two IPv4 addresses, here in one number.</summary>
    /// <param name="kernel">For <see cref="Netlink.Netfilter"/>, in the namespace that has the table.</param>
    public static Dictionary<ulong, ulong> ReadCounters(Netlink kernel, string table, string set)
    {
        const ushort GetElements = (10 << 8) | 13,
            Table = 1,
            Set = 2,
            Elements = 3,
            Key = 1,
            Value = 1,
            Expression = 7,
            Data = 2,
            Packets = 2;
        byte[] header = [2, 0, 0, 0];
        var counts = new Dictionary<ulong, ulong>();
        var request = new NetlinkMessage(GetElements, NetlinkMessage.Dump, header).Add(Table, table).Add(Set, set);
        kernel.Ask(request, $"read the set {set}", reply =>
        {
            var elements = NetlinkMessage.Find(reply[header.Length..], Elements);
            while (NetlinkMessage.TryTake(ref elements, out _, out var element))
            {
                var key = NetlinkMessage.Find(NetlinkMessage.Find(element, Key), Value);
                var counter = NetlinkMessage.Find(NetlinkMessage.Find(element, Expression), Data);
                if (BinaryPrimitives.TryReadUInt64BigEndian(NetlinkMessage.Find(counter, Packets), out var packets))
                    counts[BinaryPrimitives.ReadUInt64BigEndian(key)] = packets;
            }
        });
        return counts;
    }

    private static (bool Succeeded, string Output) Run(string[] arguments, string script)
    {
        var path = Spawner.FindTool(Program)
            ?? throw new IOException("The program nft is missing. Run 'apt-get install nftables'.");
        return NetworkTool.Run(path, arguments, script);
    }
}
