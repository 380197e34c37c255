using Crux.Contracts;
using Crux.Gateway;
using Crux.Linux;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Picket.Networks;

/// <summary>Carries the streams between this node and its peers, and finds out which of their machines have died.</summary>
/// <param name="change">Runs a change of the table under its lock, and has a step follow.</param>
internal sealed class LinkStreams(NodeContext node, PeerTable table, Action<Action> change)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100),
        LongestPause = TimeSpan.FromSeconds(2),
        GoodbyeLimit = TimeSpan.FromSeconds(5);

    private readonly Dictionary<
        LinkSide<TargetState, CallerState>,
        (Member Member, CancellationTokenSource End)
    > _calls = [];
    private readonly Dictionary<Peer, Task> _probes = [];

    /// <summary>Opens and ends streams to match the table. Call it under the table's lock.</summary>
    public void Update(GroupSnapshot view, CancellationToken stopping)
    {
        var wanted = table.All.Where(peer => peer.Called is not null).ToDictionary(peer => peer.Called!);
        foreach (var (side, call) in _calls.ToList())
        {
            var peer = wanted.GetValueOrDefault(side);
            var member = peer is null ? null : view.Find(peer.Node) ?? call.Member;
            // A machine that has restarted or moved would leave the old stream silent for a minute.
            if (
                member is not null
                && (member.Address, member.Incarnation) == (call.Member.Address, call.Member.Incarnation)
            )
                continue;
            _calls.Remove(side);
            call.End.CancelAfter(member is null ? GoodbyeLimit : TimeSpan.Zero);
        }
        foreach (var (side, peer) in wanted.Where(it => !_calls.ContainsKey(it.Key)).ToList())
        {
            if (view.Find(peer.Node) is not { } member)
                continue;
            var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            _calls[side] = (member, end);
            _ = Task.Run(() => CallAsync(peer, side, member, end.Token), CancellationToken.None);
        }
        foreach (var peer in _probes.Where(it => it.Value.IsCompleted).Select(it => it.Key).ToList())
            _probes.Remove(peer);
        foreach (var peer in table.All.Where(peer => peer.IsMissing && !_probes.ContainsKey(peer)))
            _probes[peer] = Task.Run(() => ProbeAsync(peer, stopping), CancellationToken.None);
    }

    /// <summary>Serves the stream of a node that has callers for this one.</summary>
    public async Task ServeAsync(
        Member member,
        IAsyncStreamReader<CallerState> reader,
        IServerStreamWriter<TargetState> writer,
        CancellationToken cancellationToken
    )
    {
        Peer peer = null!;
        LinkSide<CallerState, TargetState> side = null!;
        change(() => (peer, side) = table.Accept(member, Libc.BootMs));
        try
        {
            await Plumbing.Loops.UntilFirstEndsAsync(cancellationToken, ReadAsync, WriteAsync);
        }
        finally
        {
            change(() => side.Lose(Libc.BootMs));
        }

        async Task ReadAsync(CancellationToken token)
        {
            await foreach (var state in reader.ReadAllAsync(token))
                change(() => Hear(peer, peer.Calling, side, state, state.End));
            // A broken stream throws, so this was the goodbye.
            change(() =>
            {
                if (peer.Calling == side)
                    PeerTable.DropCalling(peer);
            });
        }

        async Task WriteAsync(CancellationToken token)
        {
            await foreach (var state in side.Outbox.WatchAsync(token).Where(state => state.End is not null))
                await writer.WriteAsync(state, token);
        }
    }

    private static void Hear<THeard, TSent>(
        Peer peer,
        LinkSide<THeard, TSent>? current,
        LinkSide<THeard, TSent> side,
        THeard state,
        LinkEnd? end
    )
        where THeard : class
        where TSent : class, new()
    {
        if (side != current)
            return;
        side.Hear(state);
        peer.End = end ?? new();
    }

    private async Task ProbeAsync(Peer peer, CancellationToken stopping)
    {
        var isDead = !await MachineProbe.AnswersAsync(peer.Address, stopping);
        if (isDead != peer.IsDead)
            change(() => peer.IsDead = isDead && peer.IsMissing);
    }

    private async Task CallAsync(
        Peer peer,
        LinkSide<TargetState, CallerState> side,
        Member member,
        CancellationToken end
    )
    {
        for (var pause = FirstPause; peer.Called == side; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                // A node of the release before has no links.
                if (!(ProtocolVersion.Of(node.View.Current.Find(peer.Node)?.Version ?? "") < ProtocolVersion.Current))
                    await TalkAsync(peer, side, member, end);
            }
            catch (Exception problem) when (ConnectionEnd.IsBreak(problem) || problem is InvalidOperationException)
            {
                // What it has said last stays in force.
            }
            if (end.IsCancellationRequested)
                return;
            pause = side.IsConnected ? FirstPause : pause;
            if (!side.HasFailed)
                change(() => side.Lose(Libc.BootMs));
            await Task.Delay(pause, node.Clock.Time, end);
        }
    }

    private async Task TalkAsync(
        Peer peer,
        LinkSide<TargetState, CallerState> side,
        Member member,
        CancellationToken end
    )
    {
        using var call = new NetworkPeers.NetworkPeersClient(node.Peers.Connect(member)).Link(cancellationToken: end);
        await Plumbing.Loops.UntilFirstEndsAsync(end, ReadAsync, WriteAsync);

        async Task ReadAsync(CancellationToken token)
        {
            await foreach (var state in call.ResponseStream.ReadAllAsync(token))
                change(() => Hear(peer, peer.Called, side, state, state.End));
        }

        async Task WriteAsync(CancellationToken token)
        {
            await foreach (var state in side.Outbox.WatchAsync(token).Where(state => state.End is not null))
                await call.RequestStream.WriteAsync(state, token);
            await call.RequestStream.CompleteAsync();
            // The other node ends the call once it has read that.
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
        }
    }
}
