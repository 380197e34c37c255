using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Crux.Launcher.Networks;

/// <summary>A range of IPv4 addresses, such as that from which nodes lease blocks for their private networks.</summary>
public readonly record struct InstanceRange(uint First, int PrefixLength)
{
    public const int BlockSize = 1 << (32 - BlockPrefix);

    private const int ShortestPrefix = 10,
        BlockPrefix = 27;

    /// <summary>A route to more addresses counts as a default route. VPNs use two routes of one bit.</summary>
    private const int ShortestConflictingPrefix = 8;

    /// <summary>A node without a setting takes the first that overlaps no route of its machine.</summary>
    public static IReadOnlyList<InstanceRange> Defaults { get; } =
    [new(Ipv4.Parse("10.208.0.0"), 12), new(Ipv4.Parse("172.28.0.0"), 14), new(Ipv4.Parse("192.168.128.0"), 17)];

    /// <summary>Has the address of each service's name. It is the upper half of the first default, and no block lies in it.</summary>
    public static InstanceRange Names { get; } = new(Ipv4.Parse("10.216.0.0"), 13);

    public uint Size => 1u << (32 - PrefixLength);

    /// <summary>The first addresses of its blocks.</summary>
    public IEnumerable<uint> Blocks =>
        Enumerable.Sequence(First, First + Size - 1, (uint)BlockSize).Where(block => !Names.Contains(block));

    /// <summary>The block that has this address.</summary>
    public static InstanceRange BlockOf(uint address) => new(address & ~(BlockSize - 1u), BlockPrefix);

    /// <summary>Reads a text such as <c>172.28.0.0/16</c>. Returns what is wrong with it, or null.</summary>
    public static string? TryParse(string text, out InstanceRange range)
    {
        range = default;
        if (
            IPNetwork.TryParse(text.Trim(), out var network)
            && network.BaseAddress.AddressFamily == AddressFamily.InterNetwork
        )
            range = new(Ipv4.Of(network.BaseAddress), network.PrefixLength);
        var isUnicast = range.First >> 24 is > 0 and < 224 and not 127;
        return isUnicast && range.PrefixLength is >= ShortestPrefix and <= BlockPrefix && range.Blocks.Any()
            ? null
            : $"'{text}' can't be the range of private networks. Write an IPv4 range from /{ShortestPrefix} to /{BlockPrefix} outside {Names}, such as 172.28.0.0/16.";
    }

    /// <summary>The lines of the machine's routing table, for <see cref="FindConflict"/>.</summary>
    public static string[] ReadRoutes() => [.. File.ReadLines("/proc/self/net/route").Skip(1)];

    public bool Contains(uint address) => address - First < Size;

    /// <inheritdoc/>
    public override string ToString() => $"{Ipv4.Format(First)}/{PrefixLength}";

    /// <summary>Why the machine can't use this range; null if it can.</summary>
    /// <param name="routes">The lines of <c>/proc/net/route</c>, without the heading.</param>
    public string? FindConflict(IEnumerable<string> routes)
    {
        foreach (
            var fields in routes
                .Select(NetworkLayout.WordsOf)
                .Where(fields => fields.Length > 7 && !Links.IsOwn(fields[0]))
        )
        {
            var route = new InstanceRange(Read(fields[1]), (int)uint.PopCount(Read(fields[7])));
            var common = Math.Min(PrefixLength, route.PrefixLength);
            if (common >= ShortestConflictingPrefix && (First ^ route.First) >> (32 - common) == 0)
            {
                return $"The range {this} for private networks overlaps this machine's route to {route} on {fields[0]}. "
                    + "Choose a free one with 'fulcrum run --instance-network', or the setting Crux:InstanceNetwork.";
            }
        }
        return null;

        static uint Read(string hex) =>
            BinaryPrimitives.ReverseEndianness(uint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
    }
}
