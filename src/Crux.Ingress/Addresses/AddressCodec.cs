using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;

namespace Crux.Ingress.Addresses;

/// <summary>Encrypts and checks the datagrams about one shared address. It does no IO.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="secret">One that only the ingress nodes of this flock have.</param>
internal sealed class AddressCodec(string secret, string address) : IDisposable
{
    public const int MaxBytes = 256;

    private const byte Version = 1;
    private const int KeyBytes = 32,
        NonceBytes = 12,
        TagBytes = 16,
        HeadBytes = 1 + NonceBytes;

    /// <summary>With more, the session that began first is forgotten.</summary>
    private const int MaxSessions = 1_024;

    private readonly AesGcm _cipher = new(DeriveKey(secret, address), TagBytes);
    private readonly ulong _session = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private readonly OrderedDictionary<ulong, ulong> _newest = [];
    private ulong _sequence;

    public byte[] Write(AddressMessage message)
    {
        var plain = new AddressDatagram
        {
            Node = ByteString.CopyFrom(message.Node.ToArray()),
            Session = _session,
            Sequence = ++_sequence,
            Role = (int)message.Role,
            Reluctant = message.IsReluctant,
            HasClients = message.HasClients,
            HearsOthers = message.HearsOthers,
        }.ToByteArray();
        var datagram = new byte[HeadBytes + plain.Length + TagBytes];
        datagram[0] = Version;
        var nonce = datagram.AsSpan(1, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        _cipher.Encrypt(nonce, plain, datagram.AsSpan(HeadBytes..^TagBytes), datagram.AsSpan(^TagBytes));
        return datagram;
    }

    /// <summary>Null for one of another flock or address, a damaged one, or a repeated one.</summary>
    public AddressMessage? Read(ReadOnlySpan<byte> datagram)
    {
        if (Decrypt(datagram) is not { Node.Length: NodeId.SizeBytes } read)
            return null;
        // A repeated message of a dead holder would keep the others from taking over.
        if (_newest.TryGetValue(read.Session, out var newest) && read.Sequence <= newest)
            return null;
        _newest[read.Session] = read.Sequence;
        if (_newest.Count > MaxSessions)
            _newest.RemoveAt(0);
        return new(
            NodeId.Read(read.Node.Span),
            (AddressRole)read.Role,
            read.Reluctant,
            read.HasClients,
            read.HearsOthers
        );
    }

    public void Dispose() => _cipher.Dispose();

    private static byte[] DeriveKey(string secret, string address) =>
        HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            Encoding.UTF8.GetBytes(secret),
            KeyBytes,
            info: Encoding.UTF8.GetBytes($"crux shared address v{Version} {address}")
        );

    private AddressDatagram? Decrypt(ReadOnlySpan<byte> datagram)
    {
        if (datagram.Length is < HeadBytes + TagBytes or > MaxBytes || datagram[0] != Version)
            return null;
        var plain = new byte[datagram.Length - HeadBytes - TagBytes];
        try
        {
            _cipher.Decrypt(datagram[1..HeadBytes], datagram[HeadBytes..^TagBytes], datagram[^TagBytes..], plain);
            return AddressDatagram.Parser.ParseFrom(plain);
        }
        catch (Exception problem) when (problem is AuthenticationTagMismatchException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
