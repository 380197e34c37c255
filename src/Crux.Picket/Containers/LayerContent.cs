using System.IO.Compression;
using System.Security.Cryptography;
using Crux.Pastiche;

namespace Crux.Picket.Containers;

/// <summary>Decompresses and verifies a layer.</summary>
public static class LayerContent
{
    /// <summary>An image whose layers hold more is refused.</summary>
    public const long MaxImageBytes = 64L << 30;

    private const int BufferBytes = 256 << 10;

    /// <summary>Copies the tar archive in a seekable <paramref name="layer"/>, and returns its length.</summary>
    /// <exception cref="InvalidDataException">It has another checksum, is too long, or has an unknown compression.</exception>
    public static long CopyTo(Stream layer, Stream tar, Checksum expected, long maxBytes, CancellationToken cancellationToken)
    {
        var buffer = new byte[BufferBytes];
        layer.Position = 0;
        layer.ReadAtLeast(buffer.AsSpan(0, 4), 4, throwOnEndOfStream: false);
        layer.Position = 0;
        if (buffer is [0x28, 0xB5, 0x2F, 0xFD, ..])
            throw new InvalidDataException("A layer is compressed with zstd. Convert the image: skopeo copy SOURCE docker-archive:image.tar");
        using var unzipped = buffer is [0x1F, 0x8B, ..] ? new GZipStream(layer, CompressionMode.Decompress, leaveOpen: true) : null;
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
        return actual == expected ? length : throw new InvalidDataException($"A layer has the digest {actual}, but the image names {expected}. Build or fetch the image again.");
    }
}
