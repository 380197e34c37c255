using System.Buffers.Binary;
using System.Text;

namespace Crux.Picket.Dns;

/// <summary>A parsed query. It does no IO.</summary>
/// <param name="Code">The answer's code, as far as the query alone decides it.</param>
/// <param name="QuestionEnd">The offset after the question; that after the header if it has none that can be read.</param>
/// <param name="EdnsBytes">The largest UDP answer that the client takes; 0 without EDNS.</param>
/// <param name="Service">Set for <c>API.crux</c>, <c>API.HORDE.crux</c> and <c>_API._tcp.crux</c>.</param>
/// <param name="Host">Set for <c>HEX._host.crux</c>, the target of an SRV record.</param>
internal readonly record struct DnsQuery(
    DnsCode Code,
    int QuestionEnd = DnsQuery.HeaderBytes,
    ushort Type = 0,
    int EdnsBytes = 0,
    Selector? Service = null,
    NetAddress? Host = null
)
{
    public const int HeaderBytes = 12,
        PlainBytes = 512,
        OptionBytes = 11;
    public const ushort A = 1,
        Soa = 6,
        Aaaa = 28,
        Srv = 33,
        Option = 41,
        Any = 255,
        Internet = 1;

    private const int MaxLabelBytes = 63,
        MaxNameBytes = 255;

    /// <summary>Whether the name is <c>crux</c> itself.</summary>
    public bool IsApex { get; init; }

    /// <summary>The label in <c>LABEL.crux</c>, also beside <c>_tcp</c>. If a horde or the flock has that name, names below this one may exist.</summary>
    public string? Group { get; init; }

    /// <summary>Null for a message that gets no answer at all.</summary>
    public static DnsQuery? Read(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderBytes || (message[2] & 0x80) != 0)
            return null;
        if ((message[2] & 0x78) != 0)
            return new(DnsCode.NotImplemented);
        Span<char> name = stackalloc char[MaxNameBytes];
        var at = HeaderBytes;
        // A question has nothing before it that a compressed name could point to.
        for (; at < message.Length && message[at] is > 0 and var length; at += length + 1)
        {
            if (length > MaxLabelBytes || at + length + 1 >= Math.Min(message.Length, HeaderBytes + MaxNameBytes))
                return new(DnsCode.FormatError);
            name[at - HeaderBytes] = '.';
            Ascii.ToLower(message.Slice(at + 1, length), name[(at - HeaderBytes + 1)..], out _);
        }
        var end = at + 5;
        if (end > message.Length || message[4..10] is not [0, 1, 0, 0, 0, 0])
            return new(DnsCode.FormatError);
        var hasOption =
            message[11] > 0
            && message.Length >= end + OptionBytes
            && message[end] == 0
            && Number(message, end + 1) == Option;
        var query = new DnsQuery(
            DnsCode.NoError,
            end,
            Number(message, at + 1),
            hasOption ? Math.Max(PlainBytes, (int)Number(message, end + 3)) : 0
        );
        return hasOption && message[end + 6] != 0 ? query with { Code = DnsCode.BadVersion }
            : Number(message, at + 3) is not (Internet or Any) || !name[..(at - HeaderBytes)].EndsWith(".crux")
                ? query with
                {
                    Code = DnsCode.Refused,
                }
            : query.For(name[..(at - HeaderBytes - ".crux".Length)]);
    }

    private static ushort Number(ReadOnlySpan<byte> message, int at) =>
        BinaryPrimitives.ReadUInt16BigEndian(message[at..]);

    // Each label of the name follows a dot.
    private DnsQuery For(ReadOnlySpan<char> name)
    {
        // They have names below them, so they exist.
        if (name is "" or "._tcp" or "._host")
            return this with { IsApex = name.IsEmpty };
        if (
            name.EndsWith("._host")
            && name[1..^"._host".Length].ToString() is { Length: 8 or 32 } hex
            && hex.All(char.IsAsciiHexDigit)
        )
            return this with { Host = NetAddress.From(new System.Net.IPAddress(Convert.FromHexString(hex)), 0) };
        var labels = name[1..].ToString().Split('.');
        var service = labels switch
        {
            [['_', .. var named], "_tcp"] => named,
            [['_', .. var named], "_tcp", var within] => $"{named}.{within}",
            [['_', .. var named], var within, "_tcp"] => $"{named}.{within}",
            _ => name[1..].ToString(),
        };
        var query = this with
        {
            Group = labels switch
            {
                [var only] => only,
                ["_tcp", var after] => after,
                [var before, "_tcp"] => before,
                _ => null,
            },
        };
        return
            NameRules.Holds(service)
            && (
                Selector.TryParse(service, out var selector, out _)
                || (
                    service.Split('.') is [var api, var horde]
                    && HordeNames.Holds(horde)
                    && Selector.TryCreate(horde, api, null, out selector, out _)
                )
            )
            ? query with
            {
                Service = selector,
            }
            : query with
            {
                Code = DnsCode.NoSuchName,
            };
    }
}
