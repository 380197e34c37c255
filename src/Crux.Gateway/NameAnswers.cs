using System.Buffers.Binary;
using System.Text;
using Crux.Launcher.Networks;

namespace Crux.Gateway;

/// <summary>Answers DNS queries from an instance's <see cref="NameBook"/>. It does no IO.</summary>
internal static class NameAnswers
{
    public const int HeaderBytes = 12;

    /// <summary>Every client takes a datagram of this size. A longer answer is cut and marked, so the client asks again by TCP.</summary>
    public const int MaxDatagramBytes = 512;

    private const int TypeAndClassBytes = 4,
        MaxLabelBytes = 63;
    private const byte Address = 1,
        Pointer = 12;
    private const byte IsAnswer = 0x80,
        IsAuthoritative = 0x04,
        IsCut = 0x02,
        Operation = 0x78,
        WantsRecursion = 0x01,
        HasRecursion = 0x80,
        ServerFailure = 2,
        NoSuchName = 3;

    /// <summary>The answer; null if the message is no query for something in the book.</summary>
    public static byte[]? For(ReadOnlySpan<byte> query, NameBook book, int maxBytes = MaxDatagramBytes)
    {
        if (ReadQuestion(query) is not var (name, end))
            return null;
        var type = BinaryPrimitives.ReadUInt16BigEndian(query[(end - TypeAndClassBytes)..]);
        List<byte[]> records;
        byte recordType;
        if (book.FindAddresses(name) is var (addresses, ttl))
        {
            recordType = Address;
            records = [.. addresses.Select(it => Record(Address, ttl, Ipv4.ToAddress(it).GetAddressBytes()))];
        }
        else if (book.FindName(name) is { } found)
        {
            recordType = Pointer;
            records = found.Length > 0 ? [Record(Pointer, ttl: 1, Encode(found))] : [];
        }
        else
        {
            return null;
        }
        // Any other type gets an empty answer, so that the client does not look further.
        return Answer(
            query[..end],
            records.Count > 0 ? default : NoSuchName,
            type == recordType ? records : [],
            maxBytes
        );
    }

    /// <summary>The answer when no name server can be reached; null if the message is no query.</summary>
    public static byte[]? Failure(ReadOnlySpan<byte> query) =>
        ReadQuestion(query) is var (_, end) ? Answer(query[..end], ServerFailure, [], MaxDatagramBytes) : null;

    // It points to the question's name, and has the class IN.
    private static byte[] Record(byte type, byte ttl, byte[] data) =>
        [0xC0, HeaderBytes, 0, type, 0, 1, 0, 0, 0, ttl, (byte)(data.Length >> 8), (byte)data.Length, .. data];

    private static byte[] Encode(string name) =>
        [.. name.Split('.').SelectMany(label => Encoding.Latin1.GetBytes(label).Prepend((byte)label.Length)), 0];

    /// <param name="question">With its header.</param>
    /// <param name="records">All of one length.</param>
    private static byte[] Answer(ReadOnlySpan<byte> question, byte code, List<byte[]> records, int maxBytes)
    {
        var count = records is [var first, ..]
            ? Math.Clamp((maxBytes - question.Length) / first.Length, 0, records.Count)
            : 0;
        var flags = IsAnswer | (question[2] & WantsRecursion);
        flags |= code == ServerFailure ? 0 : IsAuthoritative;
        flags |= count < records.Count ? IsCut : 0;
        byte[] header =
        [
            question[0],
            question[1],
            (byte)flags,
            (byte)(HasRecursion | code),
            0,
            1,
            (byte)(count >> 8),
            (byte)count,
            0,
            0,
            0,
            0,
        ];
        return [.. header, .. question[HeaderBytes..], .. records.Take(count).SelectMany(record => record)];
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
        return end <= query.Length && query[at] == 0 ? (string.Join('.', labels).ToLowerInvariant(), end) : null;
    }
}
