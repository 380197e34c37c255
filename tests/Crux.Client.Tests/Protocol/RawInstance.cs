using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Client.Tests.Protocol;

/// <summary>A registered instance of <c>streams1_1</c> that speaks HTTP/2 frame by frame. It answers every complete request with OK.</summary>
internal sealed class RawInstance : IAsyncDisposable
{
    private const string Instance = "streams1_1";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<int> _completed = new();
    private IDisposable? _point;
    private Task _accepting = Task.CompletedTask;
    private int _pings;

    /// <summary>The HTTP status for the client's first request. A stock gRPC server answers 415.</summary>
    public string WarmStatus { get; init; } = "204";

    /// <summary>Decides by the bytes of a request so far whether to send a GOAWAY that excludes it.</summary>
    public Func<int, bool> GoesAway { get; set; } = _ => false;

    /// <summary>The body sizes of the requests that were answered with OK.</summary>
    public IReadOnlyCollection<int> Completed => _completed;

    /// <summary>Keepalive pings received.</summary>
    public int Pings => Volatile.Read(ref _pings);

    public async Task RegisterAsync(LocalNode node)
    {
        _listener.Start();
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var reply = await node.Reeve.EnrollAsync(
            new EnrollRequest { Service = Instance, PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()) },
            cancellationToken: _stop.Token
        );
        var certificate = PinnedCertificate.Create(key, "raw", reply.Statement.ToByteArray());
        _accepting = AcceptAsync(certificate);
        _point = await node.RegisterAsync(
            Instance,
            NetAddress.From((IPEndPoint)_listener.LocalEndpoint),
            PinnedCertificate.PinOf(certificate)
        );
    }

    public void StopListening() => _listener.Stop();

    public async ValueTask DisposeAsync()
    {
        _point?.Dispose();
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(X509Certificate2 certificate)
    {
        List<Task> connections = [];
        try
        {
            while (true)
                connections.Add(ServeAsync(await _listener.AcceptSocketAsync(_stop.Token), certificate));
        }
        finally
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(Socket socket, X509Certificate2 certificate)
    {
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        // It accepts only the first form of certificate, as older servers do.
        await tls.AuthenticateAsServerAsync(
            PinnedCertificate.ServerOptions(certificate, shown => PinnedCertificate.StatementOf(shown) is not null),
            _stop.Token
        );
        await tls.ReadExactlyAsync(Frame.Preface, _stop.Token);
        await tls.WriteAsync(new Frame(Frame.Settings, 0, 0, []).ToBytes(), _stop.Token);
        var bodies = new Dictionary<int, int>();
        while (true)
        {
            foreach (var answer in Answer(await Frame.ReadAsync(tls, _stop.Token), bodies))
                await tls.WriteAsync(answer.ToBytes(), _stop.Token);
        }
    }

    private Frame[] Answer(Frame frame, Dictionary<int, int> bodies)
    {
        switch (frame)
        {
            case { Type: Frame.Settings, Flags: 0 }:
                return [new(Frame.Settings, Frame.Ack, 0, [])];
            case { Type: Frame.Ping, Flags: 0 }:
                // .NET gives the pings that measure round trips a negative number.
                if (frame.Payload[0] < 0x80)
                    Interlocked.Increment(ref _pings);
                return [frame with { Flags = Frame.Ack }];
            case { Type: Frame.Headers, Flags: Frame.EndHeaders | Frame.EndStream }:
                return [frame with { Payload = Frame.Literals((":status", WarmStatus)) }];
            case { Type: Frame.Headers }:
                bodies[frame.Stream] = 0;
                return [];
            case { Type: Frame.Data } when bodies.ContainsKey(frame.Stream):
                return AnswerData(frame, bodies);
            default:
                return [];
        }
    }

    private Frame[] AnswerData(Frame frame, Dictionary<int, int> bodies)
    {
        var size = bodies[frame.Stream] += frame.Payload.Length;
        if (frame.Flags != Frame.EndStream)
            return [];
        if (GoesAway(size))
            return [new(Frame.GoAway, 0, 0, [.. Frame.Number(Math.Max(0, frame.Stream - 2)), .. Frame.Number(0)])];
        _completed.Enqueue(size);
        return
        [
            new(
                Frame.Headers,
                Frame.EndHeaders,
                frame.Stream,
                Frame.Literals((":status", "200"), ("content-type", "application/grpc"))
            ),
            new(Frame.Data, 0, frame.Stream, new byte[5]),
            new(Frame.Headers, Frame.EndHeaders | Frame.EndStream, frame.Stream, Frame.Literals(("grpc-status", "0"))),
        ];
    }
}
