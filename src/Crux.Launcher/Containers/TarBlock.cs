using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Reads the fields of one header block of a tar archive. Names are <see cref="RawPath"/>s. It does no IO.</summary>
internal static class TarBlock
{
    public const int Bytes = 512;

    /// <summary>A longer PAX header or name is refused. Go, in which image builders are written, has the same limit.</summary>
    private const int MaxExtensionBytes = 1 << 20;

    private const int NameBytes = 100,
        SizeAt = 124,
        SizeBytes = 12,
        TypeAt = 156,
        LinkAt = 157;
    private const int MagicAt = 257,
        PrefixAt = 345,
        PrefixBytes = 155;

    public static byte TypeOf(ReadOnlySpan<byte> block) => block[TypeAt];

    public static string NameOf(ReadOnlySpan<byte> block)
    {
        var name = TextOf(block[..NameBytes]);
        // The GNU format has times in that place.
        var prefix = block[MagicAt..].StartsWith("ustar\0"u8) ? TextOf(block.Slice(PrefixAt, PrefixBytes)) : "";
        return prefix.Length > 0 ? $"{prefix}/{name}" : name;
    }

    public static string LinkNameOf(ReadOnlySpan<byte> block) => TextOf(block.Slice(LinkAt, NameBytes));

    /// <summary>What comes before the first zero.</summary>
    public static string TextOf(ReadOnlySpan<byte> field) =>
        RawPath.Decode(field.IndexOf((byte)0) is >= 0 and var end ? field[..end] : field);

    /// <summary>The length of the PAX records or the long name that follow the block.</summary>
    /// <exception cref="InvalidDataException">The length is malformed or too large.</exception>
    public static int ExtensionLengthOf(ReadOnlySpan<byte> block)
    {
        var length = 0;
        foreach (var digit in block.Slice(SizeAt, SizeBytes).Trim(" \0"u8))
        {
            length = (length * 8) + digit - '0';
            if (digit is < (byte)'0' or > (byte)'7' || length > MaxExtensionBytes)
                throw new InvalidDataException(
                    $"A header in a layer is malformed, or larger than {MaxExtensionBytes >> 20} MiB."
                );
        }
        return length;
    }

    /// <summary>The bytes that fill the last block of so much data.</summary>
    public static int PaddingAfter(int length) => (Bytes - (length % Bytes)) % Bytes;
}
