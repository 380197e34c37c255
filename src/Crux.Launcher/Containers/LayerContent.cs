using System.IO.Compression;
using System.Security.Cryptography;
using Crux.Contracts.Files;

namespace Crux.Launcher.Containers;

/// <summary>Decompresses and verifies a layer.</summary>
public static class LayerContent
{
    /// <summary>An image whose layers hold more is refused.</summary>
    public const long MaxImageBytes = 64L << 30;

    private const int BufferBytes = 256 << 10;

    /// <summary>Rewinds a seekable stream, and returns what decompresses it and leaves it open. Null unless it is gzip or zstd.</summary>
    public static Stream? Decompress(Stream file)
    {
        Span<byte> head = stackalloc byte[4];
        file.Position = 0;
        file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        file.Position = 0;
        if (ZstdReader.Recognizes(head))
            return new ZstdReader(file);
        return head is [0x1F, 0x8B, ..] ? new GZipStream(file, CompressionMode.Decompress, leaveOpen: true) : null;
    }

    /// <summary>Copies the tar archive in a seekable <paramref name="layer"/>, and returns its length.</summary>
    /// <exception cref="InvalidDataException">It has another checksum, is too long, or can't be decompressed.</exception>
    public static long CopyTo(
        Stream layer,
        Stream tar,
        Checksum expected,
        long maxBytes,
        CancellationToken cancellationToken
    )
    {
        var buffer = new byte[BufferBytes];
        using var unzipped = Decompress(layer);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var length = 0L;
        while ((unzipped ?? layer).Read(buffer) is > 0 and var count)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if ((length += count) > maxBytes)
                throw new InvalidDataException($"Its layers hold more than {MaxImageBytes >> 30} GiB.");
            hash.AppendData(buffer, 0, count);
            tar.Write(buffer, 0, count);
        }
        var actual = Checksum.FromHash(hash.GetHashAndReset());
        return actual == expected
            ? length
            : throw new InvalidDataException(
                $"A layer has the digest {actual}, but the image names {expected}. Build or fetch the image again."
            );
    }

    /// <summary>Takes the next layer through a temporary file in <paramref name="folder"/>, and verifies and copies its tar archive.</summary>
    internal static void Receive(
        string folder,
        Checksum expected,
        LayerTotals below,
        Action<Stream> receiveLayer,
        Stream tar
    )
    {
        using var layer = new LayerFile(folder);
        receiveLayer(layer);
        CopyTo(layer, tar, expected, MaxImageBytes - below.TarBytes, CancellationToken.None);
    }
}
