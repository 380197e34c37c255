using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>Checks the SigV4 signatures of one request: its own, then each chunk's, then the trailer's. Each covers the one before.</summary>
internal sealed class SignatureChain(string secretKey, string timestamp, string scope)
{
    public const string Algorithm = "AWS4-HMAC-SHA256";

    private readonly byte[] _key = scope
        .Split('/')
        .Aggregate(Encoding.UTF8.GetBytes("AWS4" + secretKey), (key, part) =>
            HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part))
        );
    private string _previous = "";

    // Headers are read as Latin-1, which gives back the bytes that were sent.
    public bool AcceptRequest(string canonicalRequest, string signature) =>
        Accept("", HashOf(canonicalRequest), signature);

    public bool AcceptChunk(byte[] contentHash, string signature) =>
        Accept("-PAYLOAD", $"{_previous}\n{Checksum.Empty.Hex}\n{Convert.ToHexStringLower(contentHash)}", signature);

    public bool AcceptTrailer(string canonicalTrailer, string signature) =>
        Accept("-TRAILER", $"{_previous}\n{HashOf(canonicalTrailer)}", signature);

    private static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.Latin1.GetBytes(text)));

    private bool Accept(string kind, string subject, string signature)
    {
        var expected = Convert.ToHexStringLower(
            HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{Algorithm}{kind}\n{timestamp}\n{scope}\n{subject}"))
        );
        _previous = signature;
        return CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(expected),
            Encoding.UTF8.GetBytes(signature)
        );
    }
}
