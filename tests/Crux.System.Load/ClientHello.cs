using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography;

namespace Crux.System.Load;

/// <summary>The first words of a Crux client on this machine (RFC 8446, 4.1.2).</summary>
internal static class ClientHello
{
    // The heads of record and message, the version, the random bytes.
    private const int SessionIdOffset = 5 + 4 + 2 + 32;
    private const int KeyShareExtension = 51;

    /// <summary>One record, as it would be sent.</summary>
    public static async Task<byte[]> CaptureAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = PinnedCertificate.Create(key, "hello");
        var options = PinnedCertificate.ClientOptions(certificate, _ => true);
        options.AllowTlsResume = false;
        using var heard = new FirstWrite();
        await using var tls = new SslStream(heard);
        try
        {
            await tls.AuthenticateAsClientAsync(options);
        }
        catch (IOException)
        {
            // It has said what was wanted.
        }
        return heard.Bytes;
    }

    /// <summary>The key exchange that it offers first. The machine's OpenSSL chooses, and a handshake's price goes with it.</summary>
    public static string GroupOf(ReadOnlySpan<byte> hello)
    {
        var rest = hello[SessionIdOffset..];
        rest = rest[(1 + rest[0])..];
        var compressions = rest[(2 + Number(rest))..];
        var extension = compressions[(1 + compressions[0] + 2)..];
        while (Number(extension) != KeyShareExtension)
            extension = extension[(4 + Number(extension[2..]))..];
        return Number(extension[6..]) switch
        {
            23 => "P-256",
            24 => "P-384",
            25 => "P-521",
            29 => "X25519",
            4588 => "X25519MLKEM768",
            var other => $"group {other}",
        };
    }

    private static int Number(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt16BigEndian(bytes);

    private sealed class FirstWrite : MemoryStream
    {
        public byte[] Bytes { get; private set; } = [];

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Bytes = buffer.ToArray();
            throw new IOException("heard");
        }
    }
}
