using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Protos;
using Google.Protobuf;
using Grpc.Net.Client;

namespace Crux.Picket.Proxy;

/// <summary>Calls a service that has its own TLS in the name of a plain program. It enrolls a key on the node's socket, as the Crux library does.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CallerIdentity(NodeContext node) : IDisposable
{
    private readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
    {
        HttpClient = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, token) => ConnectAsync(node.Options.Socket, token) }),
        DisposeHttpClient = true,
    });

    /// <summary>Does the handshake, and returns the service's statement.</summary>
    public async Task<IdentityStatement> AuthenticateAsync(SslStream tls, string caller, Machines.Registry.ServiceEntry entry, CancellationToken cancellationToken)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new EnrollRequest { Service = HordeNames.LocalOf(caller), PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()), Destination = ByteString.CopyFrom(entry.KeyHash.ToArray()) };
        var reply = await new Reeve.ReeveClient(_channel).EnrollAsync(request, [new(HordeNames.Header, HordeNames.HordeOf(caller))], cancellationToken: cancellationToken);
        using var certificate = PinnedCertificate.Create(key, caller, reply.Statement.ToByteArray());
        IdentityStatement? statement = null;
        await tls.AuthenticateAsClientAsync(PinnedCertificate.ClientOptions(certificate, shown => (statement = Verify(shown, entry)) is not null), cancellationToken);
        return statement!;
    }

    public void Dispose() => _channel.Dispose();

    // Null unless the registry names the key, and the entry's node has signed it for this instance.
    private static IdentityStatement? Verify(X509Certificate2 shown, Machines.Registry.ServiceEntry entry)
    {
        if (!KeyHash.TryRead(PinnedCertificate.PinOf(shown), out var pin) || (pin != entry.KeyHash && pin != entry.NextKeyHash))
            return null;
        var signed = SignedStatement.Parser.ParseFrom(PinnedCertificate.StatementOf(shown) ?? []);
        var statement = IdentityStatement.Parser.ParseFrom(signed.Statement);
        if (NodeId.FromPublicKey(statement.NodeKey.Span) != entry.Node || !statement.Destination.IsEmpty || !statement.Also.Prepend(statement.Service).Any(name => entry.Instance.ToString() == HordeNames.Qualify(statement.Group == entry.Group ? "" : statement.Group, name))
            || !statement.PublicKey.Span.SequenceEqual(shown.PublicKey.ExportSubjectPublicKeyInfo()))
        {
            return null;
        }
        using var signer = ECDsa.Create();
        signer.ImportSubjectPublicKeyInfo(statement.NodeKey.Span, out _);
        return signer.VerifyData([.. "crux identity v1\0"u8, .. signed.Statement.Span], signed.Signature.Span, HashAlgorithmName.SHA256) ? statement : null;
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
