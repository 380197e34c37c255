using System.IO.Hashing;
using System.Security.Cryptography;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>A running checksum of one of the algorithms that S3 clients use.</summary>
internal sealed class Digest : IDisposable
{
    public const string HeaderPrefix = "x-amz-checksum-",
        Md5 = "md5",
        Sha256 = "sha256";

    /// <summary>Those that may follow <see cref="HeaderPrefix"/>.</summary>
    public static readonly string[] Algorithms = ["crc32", "crc32c", "crc64nvme", "sha1", Sha256];

    private readonly NonCryptographicHashAlgorithm? _crc;
    private readonly IncrementalHash? _hash;

    public Digest(string algorithm)
    {
        _crc = algorithm switch
        {
            "crc32" => new Crc32(),
            "crc32c" => new Crc32(Crc32ParameterSet.Crc32C),
            "crc64nvme" => new Crc64(Crc64ParameterSet.Nvme),
            _ => null,
        };
        _hash = _crc is null ? IncrementalHash.CreateHash(new HashAlgorithmName(algorithm.ToUpperInvariant())) : null;
    }

    /// <summary>In S3's byte order, which for a CRC is big-endian.</summary>
    public byte[] Value => _hash?.GetCurrentHash() ?? [.. Enumerable.Reverse(_crc!.GetCurrentHash())];

    public static byte[] Of(string algorithm, IEnumerable<byte[]> blocks)
    {
        using var digest = new Digest(algorithm);
        foreach (var block in blocks)
            digest.Append(block);
        return digest.Value;
    }

    public static string EtagOf(byte[] md5, string suffix = "") => $"\"{Convert.ToHexStringLower(md5)}{suffix}\"";

    public static S3Exception Mismatch(string algorithm) =>
        new(
            400,
            "BadDigest",
            $"The content does not match its {algorithm.ToUpperInvariant()} checksum. Nothing was stored."
        );

    public void Append(ReadOnlyMemory<byte> block)
    {
        _crc?.Append(block.Span);
        _hash?.AppendData(block.Span);
    }

    public void Dispose() => _hash?.Dispose();
}
