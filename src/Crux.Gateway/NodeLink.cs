using System.Net.Sockets;
using System.Threading.Channels;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Services;

namespace Crux.Gateway;

/// <summary>The gateway's connection to its daemon. It connects again whenever the daemon returns.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class NodeLink(GatewayFolder folder, GatewayFacts first)
{
    /// <summary>Further kinds of connections are not counted until the daemon has taken these.</summary>
    private const int MaxSeenKinds = 2_048;

    private const string Away = "This node's daemon is not running.";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100),
        CountPeriod = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly Latest<GatewayFacts> _facts = new(first);
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private readonly Dictionary<string, TaskCompletionSource<TunnelPeer>> _introductions = [];
    private readonly Dictionary<SeenConnections, ulong> _seen = [];
    private GatewayReport _report = new();

    // What the connected daemon has said last; null while none has.
    private GatewayFacts? _heard;

    private long _leaderSeenMs;

    /// <summary>When the daemon last said that it has an elected leader; 0 if it never has. Only an ingress node's says so.</summary>
    public long LeaderSeenMs => Volatile.Read(ref _leaderSeenMs);

    public GatewayFacts Facts => _facts.Current;

    /// <summary>Called only while a daemon listens. Set it before <see cref="RunAsync"/>.</summary>
    public Func<Google.Protobuf.ByteString?> TakeIngressReport { get; set; } = () => null;

    public IAsyncEnumerable<GatewayFacts> WatchAsync(CancellationToken cancellationToken) =>
        _facts.WatchAsync(cancellationToken);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await using (var stream = await folder.TryConnectAsync(GatewayFolder.NodeSocket, stopping))
            {
                if (stream is not null)
                    await TalkAsync(stream, stopping);
            }
            await Task.Delay(RetryDelay, stopping);
        }
    }

    /// <summary>Tells the daemon what listens after <paramref name="facts"/>, unless it has said more since.</summary>
    public void Report(GatewayFacts facts, OpenListeners listening) =>
        Change(() =>
        {
            // The serial of an earlier daemon means nothing to this one.
            if (ReferenceEquals(facts, _heard))
                _report.Listening = listening;
        });

    /// <summary>Sends what has been counted now, and not at the end of the period.</summary>
    public void ReportNow() => _due.Writer.TryWrite(true);

    public void Refused(string address, string problem)
    {
        lock (_gate)
            _report.Refusal = new() { Address = address, Problem = problem };
    }

    /// <summary>Counts work that a limit has dropped.</summary>
    public void Dropped(string limit, ulong count = 1)
    {
        if (count == 0)
            return;
        lock (_gate)
            _report.Drops[limit] = _report.Drops.GetValueOrDefault(limit) + count;
    }

    /// <param name="kind">With no count.</param>
    public void Count(SeenConnections kind)
    {
        lock (_gate)
        {
            if (_seen.TryGetValue(kind, out var count) || _seen.Count < MaxSeenKinds)
                _seen[kind] = count + 1;
        }
    }

    /// <summary>Has the daemons of both nodes exchange the keys of their gateways.</summary>
    /// <exception cref="IOException">One of them is away.</exception>
    public async Task<TunnelPeer> IntroduceAsync(string node, CancellationToken cancellationToken)
    {
        TaskCompletionSource<TunnelPeer>? answer = null;
        Change(() =>
        {
            if (_heard is null || _introductions.TryGetValue(node, out answer))
                return;
            answer = _introductions[node] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _report.Introduce.Add(node);
        });
        var peer = await (answer ?? throw new IOException(Away)).Task.WaitAsync(cancellationToken);
        return peer.Problem.Length == 0 ? peer : throw new IOException(peer.Problem);
    }

    private void Change(Action change)
    {
        lock (_gate)
            change();
        _due.Writer.TryWrite(true);
    }

    private async Task TalkAsync(NetworkStream stream, CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] loops = [ReadAsync(stream, ending.Token), WriteAsync(stream, ending.Token)];
        var first = await Task.WhenAny(loops);
        await ending.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Change(() =>
        {
            _heard = null;
            _report = new();
            foreach (var answer in _introductions.Values)
                answer.TrySetResult(new() { Problem = Away });
            _introductions.Clear();
        });
        if (first.Exception?.InnerException is { } problem && !ConnectionEnd.IsBreak(problem))
            await first;
    }

    private async Task ReadAsync(NetworkStream stream, CancellationToken cancellationToken)
    {
        while (
            await Wire.ReadAsync(ToGateway.Parser, stream, GatewayFolder.MaxMessageBytes, cancellationToken)
                is { Version: GatewayFolder.Version } message
        )
        {
            if (message.HasLeader)
                Volatile.Write(ref _leaderSeenMs, Libc.BootMs);
            var facts = message.State is null ? null : Facts.After(message.State, Libc.BootMs);
            lock (_gate)
            {
                _heard = facts ?? _heard;
                if (message.Peer is not null && _introductions.Remove(message.Peer.Node, out var answer))
                    answer.TrySetResult(message.Peer);
            }
            if (facts is not null)
                _facts.Publish(facts);
        }
    }

    private async Task WriteAsync(NetworkStream stream, CancellationToken cancellationToken)
    {
        await using var timer = new Timer(_ => _due.Writer.TryWrite(true), null, CountPeriod, CountPeriod);
        while (await _due.Reader.ReadAsync(cancellationToken))
        {
            GatewayReport report;
            lock (_gate)
            {
                report = _report;
                report.Seen.AddRange(_seen.Select(it => new SeenConnections(it.Key) { Count = it.Value }));
                _report = new();
                _seen.Clear();
            }
            report.Ingress = TakeIngressReport() ?? report.Ingress;
            if (report.CalculateSize() > 0)
                await stream.WriteAsync(Wire.Frame(report), cancellationToken);
        }
    }
}
