using System.Runtime.InteropServices;
using System.Text;

namespace Crux.Linux;

/// <summary>One request to the kernel: a fixed header, then attributes. See netlink(7). Numbers are in the machine's byte order.</summary>
public sealed class NetlinkMessage
{
    public const int HeadBytes = 16;
    public const ushort Create = 0x600,
        CreateOrReplace = 0x500,
        Dump = 0x300;

    private const ushort IsRequest = 1,
        WantsAnswer = 4,
        FlagsAt = 6,
        AttributeHeadBytes = 4,
        TypeMask = 0x3FFF;

    private readonly List<byte> _bytes = [];

    public NetlinkMessage(ushort type, ushort flags, ReadOnlySpan<byte> header)
    {
        _bytes.AddRange([
            0,
            0,
            0,
            0,
            .. BitConverter.GetBytes(type),
            .. BitConverter.GetBytes((ushort)(flags | IsRequest)),
        ]);
        _bytes.AddRange(new byte[HeadBytes - _bytes.Count]);
        _bytes.AddRange(header);
    }

    /// <summary>The value of the first attribute of a type; empty if there is none.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, int type)
    {
        while (TryTake(ref attributes, out var found, out var value))
        {
            if (found == type)
                return value;
        }
        return [];
    }

    /// <summary>Reads the first attribute, and leaves the others in <paramref name="attributes"/>.</summary>
    public static bool TryTake(scoped ref ReadOnlySpan<byte> attributes, out int type, out ReadOnlySpan<byte> value)
    {
        var length = attributes.Length >= AttributeHeadBytes ? BitConverter.ToUInt16(attributes) : 0;
        var isWhole = length >= AttributeHeadBytes && length <= attributes.Length;
        type = isWhole ? BitConverter.ToUInt16(attributes[2..]) & TypeMask : 0;
        value = isWhole ? attributes[AttributeHeadBytes..length] : [];
        attributes = isWhole ? attributes[Math.Min(Align(length), attributes.Length)..] : [];
        return isWhole;
    }

    public static int Align(int length) => (length + 3) & ~3;

    public NetlinkMessage Add(ushort type, ReadOnlySpan<byte> value)
    {
        _bytes.AddRange([
            .. BitConverter.GetBytes((ushort)(AttributeHeadBytes + value.Length)),
            .. BitConverter.GetBytes(type),
            .. value,
        ]);
        _bytes.AddRange(new byte[Align(value.Length) - value.Length]);
        return this;
    }

    public NetlinkMessage Add(ushort type, int value) => Add(type, BitConverter.GetBytes(value));

    public NetlinkMessage Add(ushort type, string value) => Add(type, Encoding.ASCII.GetBytes(value + '\0'));

    /// <summary>Adds an attribute that holds <paramref name="header"/> and all that <paramref name="fill"/> adds.</summary>
    public NetlinkMessage Nest(ushort type, Action fill, ReadOnlySpan<byte> header = default)
    {
        var start = _bytes.Count;
        Add(type, header);
        fill();
        BitConverter.TryWriteBytes(CollectionsMarshal.AsSpan(_bytes)[start..], (ushort)(_bytes.Count - start));
        return this;
    }

    public byte[] ToArray(bool wantsAnswer = true)
    {
        var bytes = _bytes.ToArray();
        BitConverter.TryWriteBytes(bytes, bytes.Length);
        if (wantsAnswer)
            BitConverter.TryWriteBytes(
                bytes.AsSpan(FlagsAt),
                (ushort)(BitConverter.ToUInt16(bytes, FlagsAt) | WantsAnswer)
            );
        return bytes;
    }
}
