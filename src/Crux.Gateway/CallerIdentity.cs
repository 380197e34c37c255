using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Protos;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Gateway;

/// <summary>Calls a service that has its own TLS in the name of a plain program. It enrolls a key on the node's socket, as the library does.</summary>
/// <remarks>Thread-safe. While the daemon is away, it uses the last key that it has enrolled for that caller and that service.</remarks>
public sealed class CallerIdentity(NodeLink node) : IDisposable
{
    /// <summary>With more, all are forgotten.</summary>
    private const int MaxKept = 4_096;

    private static readonly TimeSpan DaemonLimit = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<(string Caller, ByteString Destination), Enrolled> _last = [];
    private readonly Lazy<GrpcChannel> _channel = new(() =>
        GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions
            {
                HttpClient = new HttpClient(
                    new SocketsHttpHandler
                    {
                        UseProxy = false,
                        ConnectCallback = (_, token) => ConnectAsync(node.Facts.State.Socket, token),
                    }
                ),
                DisposeHttpClient = true,
            }
        )
    );

    /// <summary>Does the handshake, and returns the service's statement.</summary>
    public async Task<IdentityStatement> AuthenticateAsync(
        SslStream tls,
        string caller,
        RouteEntry entry,
        CancellationToken cancellationToken
    )
    {
        using var certificate = await CertificateAsync(caller, entry, cancellationToken);
        IdentityStatement? statement = null;
        var options = PinnedCertificate.ClientOptions(certificate, shown =>
            (statement = Verify(shown, entry)) is not null
        );
        await tls.AuthenticateAsClientAsync(options, cancellationToken);
        return statement!;
    }

    /// <summary>Enrolls a key ahead of the first connection.</summary>
    public async Task PrepareAsync(string caller, RouteEntry entry, CancellationToken cancellationToken) =>
        (await CertificateAsync(caller, entry, cancellationToken)).Dispose();

    public void Dispose()
    {
        if (_channel.IsValueCreated)
            _channel.Value.Dispose();
    }

    // Null unless the registry names the key, and the entry's node has signed it for this instance.
    private static IdentityStatement? Verify(X509Certificate2 shown, RouteEntry entry)
    {
        if (TunnelKey.PinOf(shown) is var pin && pin != entry.KeyHash && pin != entry.NextKeyHash)
            return null;
        var signed = SignedStatement.Parser.ParseFrom(PinnedCertificate.StatementOf(shown) ?? []);
        var statement = IdentityStatement.Parser.ParseFrom(signed.Statement);
        var horde = statement.Group == entry.Group ? "" : statement.Group;
        var isMeant =
            NodeId.FromPublicKey(statement.NodeKey.Span).ToString() == entry.Node
            && statement.Destination.IsEmpty
            && statement.Also.Prepend(statement.Service).Any(name => entry.Instance == HordeNames.Qualify(horde, name))
            && statement.PublicKey.Span.SequenceEqual(shown.PublicKey.ExportSubjectPublicKeyInfo());
        if (!isMeant)
            return null;
        using var signer = ECDsa.Create();
        signer.ImportSubjectPublicKeyInfo(statement.NodeKey.Span, out _);
        byte[] text = [.. "crux identity v1\0"u8, .. signed.Statement.Span];
        return signer.VerifyData(text, signed.Signature.Span, HashAlgorithmName.SHA256) ? statement : null;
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

    private async Task<X509Certificate2> CertificateAsync(
        string caller,
        RouteEntry entry,
        CancellationToken cancellationToken
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _last.TryGetValue((caller, entry.KeyHash), out var enrolled);
        var request = new EnrollRequest
        {
            Service = HordeNames.LocalOf(caller),
            PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()),
            Destination = entry.KeyHash,
        };
        try
        {
            var deadline = enrolled is null ? default(DateTime?) : DateTime.UtcNow + DaemonLimit;
            var client = new Reeve.ReeveClient(_channel.Value);
            var reply = await client.EnrollAsync(
                request,
                [new(HordeNames.Header, HordeNames.HordeOf(caller))],
                deadline,
                cancellationToken
            );
            if (_last.Count >= MaxKept)
                _last.Clear();
            enrolled = _last[(caller, entry.KeyHash)] = new(
                key.ExportParameters(includePrivateParameters: true),
                reply.Statement.ToByteArray()
            );
        }
        catch (RpcException problem)
            when (problem.StatusCode is StatusCode.PermissionDenied or StatusCode.FailedPrecondition)
        {
            // A caller that was refused must not get through once the daemon is away.
            _last.TryRemove((caller, entry.KeyHash), out _);
            throw;
        }
        catch (RpcException) when (enrolled is not null && !cancellationToken.IsCancellationRequested)
        {
            key.ImportParameters(enrolled.Key);
        }
        return PinnedCertificate.Create(key, caller, enrolled.Statement);
    }

    private sealed record Enrolled(ECParameters Key, byte[] Statement);
}
