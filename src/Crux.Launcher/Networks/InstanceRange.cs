using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Crux.Launcher.Networks;

/// <summary>The IPv4 addresses that a node gives to private networks. Nodes don't route them to each other, so all may use the same.</summary>
public readonly record struct InstanceRange(uint First, int PrefixLength)
{
    /// <summary>The range of a node without a setting.</summary>
    public const string Default = "10.207.0.0/20";

    private const int ShortestPrefix = 16,
        LongestPrefix = 29;

    /// <summary>A route to more addresses counts as a default route. VPNs use two routes of one bit.</summary>
    private const int ShortestConflictingPrefix = 8;

    internal int Count => (1 << (32 - PrefixLength)) - 2;

    /// <summary>Reads a text such as <c>10.207.0.0/20</c>. Returns what is wrong with it, or null.</summary>
    public static string? TryParse(string text, out InstanceRange range)
    {
        range = default;
        if (
            IPNetwork.TryParse(text.Trim(), out var network)
            && network.BaseAddress.AddressFamily == AddressFamily.InterNetwork
        )
            range = new(NetAddress.From(network.BaseAddress, 0).V4Bits, network.PrefixLength);
        var isUnicast = range.First >> 24 is > 0 and < 224 and not 127;
        return isUnicast && range.PrefixLength is >= ShortestPrefix and <= LongestPrefix
            ? null
            : $"'{text}' can't be the range of private networks. Write an IPv4 range from /{ShortestPrefix} to /{LongestPrefix}, such as {Default}.";
    }

    /// <inheritdoc/>
    public override string ToString() => $"{NetAddress.V4(First, 0).ToIPAddress()}/{PrefixLength}";

    internal IPAddress At(int place) => NetAddress.V4(First + 1 + (uint)(place % Count), 0).ToIPAddress();

    /// <summary>Why the machine can't use this range; null if it can.</summary>
    /// <param name="routes">The lines of <c>/proc/net/route</c>, without the heading.</param>
    internal string? FindConflict(IEnumerable<string> routes)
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
