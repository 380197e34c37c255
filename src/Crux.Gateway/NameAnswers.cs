using System.Buffers.Binary;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;

namespace Crux.Gateway;

/// <summary>Answers DNS queries for the names of an instance's <c>uses</c>, for programs that don't read /etc/hosts. It does no IO.</summary>
internal static class NameAnswers
{
    public const int HeaderBytes = 12;

    private const int TypeAndClassBytes = 4,
        MaxLabelBytes = 63,
        Address = 1;
    private const byte IsAnswer = 0x80,
        IsAuthoritative = 0x04,
        Operation = 0x78,
        WantsRecursion = 0x01,
        HasRecursion = 0x80,
        ServerFailure = 2;

    /// <summary>The answer; null if the datagram is no query for one of the names.</summary>
    public static byte[]? For(ReadOnlySpan<byte> query, InstanceSpec spec)
    {
        if (ReadQuestion(query) is not var (name, end))
            return null;
        var (use, address) = NetworkLayout
            .NamesOf(spec)
            .FirstOrDefault(it => name.Equals(it.Use.Name, StringComparison.OrdinalIgnoreCase));
        if (use is null)
            return null;
        // Any other type gets an empty answer, so that the client does not look further.
        var wantsAddress = BinaryPrimitives.ReadUInt16BigEndian(query[(end - TypeAndClassBytes)..]) == Address;
        // A pointer to the question's name, A, IN, a TTL of one minute, and the address.
        byte[] record = wantsAddress
            ? [0xC0, HeaderBytes, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, .. address.ToIPAddress().GetAddressBytes()]
            : [];
        return
        [
            .. Header(query, code: 0, answers: wantsAddress ? (byte)1 : (byte)0),
            .. query[HeaderBytes..end],
            .. record,
        ];
    }

    /// <summary>The answer when no name server can be reached; null if the datagram is no query.</summary>
    public static byte[]? Failure(ReadOnlySpan<byte> query) =>
        ReadQuestion(query) is var (_, end)
            ? [.. Header(query, ServerFailure, answers: 0), .. query[HeaderBytes..end]]
            : null;

    private static byte[] Header(ReadOnlySpan<byte> query, byte code, byte answers)
    {
        var flags = (byte)(IsAnswer | (code == 0 ? IsAuthoritative : 0) | (query[2] & WantsRecursion));
        return [query[0], query[1], flags, (byte)(HasRecursion | code), 0, 1, 0, answers, 0, 0, 0, 0];
    }

    private static (string Name, int End)? ReadQuestion(ReadOnlySpan<byte> query)
    {
        if (
            query.Length < HeaderBytes
            || (query[2] & (IsAnswer | Operation)) != 0
            || BinaryPrimitives.ReadUInt16BigEndian(query[4..]) != 1
        )
            return null;
        var labels = new List<string>();
        var at = HeaderBytes;
        for (
            ;
            at < query.Length && query[at] is > 0 and <= MaxLabelBytes && at + query[at] < query.Length;
            at += query[at] + 1
        )
            labels.Add(Encoding.Latin1.GetString(query.Slice(at + 1, query[at])));
        var end = at + 1 + TypeAndClassBytes;
        return end <= query.Length && query[at] == 0 ? (string.Join('.', labels), end) : null;
    }
}
