using System.Net.Sockets;
using Crux.Gateway;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Node.Systems;
using Crux.Services;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>The daemon's connections from its gateways. A retired gateway has one too, so new rules reach its open connections.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class GatewayLinks(NodeContext node, PicketReporter reporter)
{
    private const int MaxLinks = 16,
        LogPauseMs = 1_000;

    /// <summary>A serving gateway reports once a second.</summary>
    private const int SilenceMs = 5_000;

    private static readonly TimeSpan IntroductionLimit = TimeSpan.FromSeconds(30),
        PulsePeriod = TimeSpan.FromSeconds(1);

    private readonly Latest<GatewayState> _state = new(new GatewayState());
    private readonly Latest<OpenListeners> _listening = new(new OpenListeners());
    private long _logAtMs,
        _heardMs;
    private int _count;

    /// <summary>Raised on any thread with what a gateway has counted of routes.</summary>
    public event Action<ByteString>? IngressReported;

    /// <summary>Raised on any thread with the name of a limit, and how much more it has dropped.</summary>
    public event Action<string, ulong>? Dropped;

    /// <summary>What the newest gateway has reported last.</summary>
    public OpenListeners Listening => _listening.Current;

    public bool IsConnected => Volatile.Read(ref _count) > 0;

    /// <summary>Whether a gateway is connected, and has stopped reporting.</summary>
    public bool IsStalled => IsConnected && Libc.BootMs - Volatile.Read(ref _heardMs) > SilenceMs;

    /// <summary>The pin of the gateway's key.</summary>
    public ByteString Pin { get; set; } = ByteString.Empty;

    public void Publish(GatewayState state)
    {
        if (!state.Equals(_state.Current))
            _state.Publish(state);
    }

    /// <summary>Waits until a gateway has acted on the state with this serial, or a later one.</summary>
    public async Task<OpenListeners> WhenAsync(long serial, CancellationToken cancellationToken) =>
        await _listening
            .WatchAsync(cancellationToken)
            .FirstAsync(listening => listening.Serial >= serial, cancellationToken);

    public async Task RunAsync(Socket listener, CancellationToken cancellationToken)
    {
        using var acceptor = new Acceptor(listener) { Counted = change => Interlocked.Add(ref _count, change) };
        await acceptor.RunAsync(MaxLinks, socket => ServeAsync(socket, cancellationToken), cancellationToken);
    }

    private async Task ServeAsync(Socket socket, CancellationToken cancellationToken)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Volatile.Write(ref _heardMs, Libc.BootMs);
        using var writing = new SemaphoreSlim(1);
        var token = ending.Token;
        await Task.WhenAny(SendStatesAsync(), SendPulsesAsync(), ReadReportsAsync());
        await ending.CancelAsync();

        async Task SendAsync(ToGateway message)
        {
            message.Version = GatewayFolder.Version;
            await writing.WaitAsync(token);
            await stream.WriteAsync(Wire.Frame(message), token);
            // A failed write ends the link, so nothing else needs the turn.
            writing.Release();
        }

        async Task SendStatesAsync()
        {
            GatewayState? last = null;
            await foreach (var state in _state.WatchAsync(token).Where(state => state.Node.Length > 0))
            {
                await SendAsync(new() { State = GatewayStates.Shorten(state, last) });
                last = state;
            }
        }

        // A gateway that misses these for long may have outdated routes, and lets another node have the shared address.
        async Task SendPulsesAsync()
        {
            for (; ; await Task.Delay(PulsePeriod, token))
            {
                if (_state.Current.Ingress is { HttpPort: > 0 } && node.View.Current.Grade == LeaderGrade.Fenced)
                    await SendAsync(new() { HasLeader = true });
            }
        }

        async Task ReadReportsAsync()
        {
            while (
                await Wire.ReadAsync(GatewayReport.Parser, stream, GatewayFolder.MaxMessageBytes, token) is { } report
            )
            {
                Take(report);
                foreach (var id in report.Introduce)
                    _ = AnswerAsync(id);
            }
        }

        async Task AnswerAsync(string id) => await SendAsync(new() { Peer = await IntroduceAsync(id, token) });
    }

    private void Take(GatewayReport report)
    {
        if (report.Listening is { } listening)
        {
            Volatile.Write(ref _heardMs, Libc.BootMs);
            _listening.Publish(listening);
        }
        if (!report.Ingress.IsEmpty)
            IngressReported?.Invoke(report.Ingress);
        foreach (var seen in report.Seen)
            Count(seen);
        foreach (var (limit, count) in report.Drops)
            Dropped?.Invoke(limit, count);
        if (report.Refusal is { } refusal && Libc.BootMs >= _logAtMs)
        {
            _logAtMs = Libc.BootMs + LogPauseMs;
            reporter.NotConnected(refusal.Address, refusal.Problem);
        }
    }

    /// <summary>Adds connections to what <c>crux calls</c> and <c>crux trust log</c> show.</summary>
    public void Count(SeenConnections seen)
    {
        var (caller, target) = (
            ConnectionRules.PartyOf(seen.Caller, node.Facts.Group),
            ConnectionRules.PartyOf(seen.Target, node.Facts.Group)
        );
        var passed = seen.Problem.Length == 0;
        if (!seen.News && passed)
            node.Calls.Allowed.Add(caller, target, ConnectionRules.Method, denied: false, passed, seen.Count);
        if (
            seen.News
            && node.Calls.Add(caller, target, ConnectionRules.Method, seen.Denied, passed, seen.Count)
            && !passed
        )
            node.Events.Publish("alarm", seen.Problem);
    }

    private async Task<TunnelPeer> IntroduceAsync(string id, CancellationToken cancellationToken)
    {
        if (!NodeId.TryParse(id, out var target) || node.View.Current.Find(target) is not { } member)
            return new() { Node = id, Problem = "Its node has left the flock." };
        try
        {
            var theirs = await new ProxyPeers.ProxyPeersClient(node.Peers.Connect(member)).IntroduceAsync(
                new() { Pin = Pin },
                deadline: DateTime.UtcNow + IntroductionLimit,
                cancellationToken: cancellationToken
            );
            return new()
            {
                Node = id,
                Pin = theirs.Pin,
                Address = member.Address.WithPort((ushort)theirs.Port).ToString(),
            };
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            var reason = (problem as RpcException)?.Status.Detail is { Length: > 0 } detail ? detail : problem.Message;
            return new() { Node = id, Problem = reason };
        }
    }
}
