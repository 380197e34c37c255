using System.Threading.Channels;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Links;
using Crux.Services;
using Crux.Store;
using Grpc.Core;

namespace Crux.Placement.Dean;

/// <summary>A dean's stream to proctor: reports go out, shares and leases come in. It follows the leader, and reconnects with back-off.</summary>
public sealed class ProctorLink(
    DeanDriver dean,
    DiskWatch disk,
    LoadReporter load,
    Func<CancellationToken, Task<NodeInventory>> readInventory,
    NodeContext node,
    IGroupInfo info,
    IPicket picket,
    PlacementReporter reporter
)
{
    private const int MaxQuietPeriods = 5;

    /// <summary>So many reports may follow each other without <see cref="ReportGap"/> after a rest.</summary>
    private const int ReportBurst = 4;

    /// <summary>How often leases are renewed and the node's attributes are read.</summary>
    private static readonly TimeSpan ReportPeriod = TimeSpan.FromSeconds(2);

    /// <summary>Changes within this time go into one report.</summary>
    private static readonly TimeSpan ReportGap = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(100),
        MaxDelay = TimeSpan.FromSeconds(2);

    private TimeSpan _delay = FirstDelay;

    /// <summary>Null until the present stream's proctor has sent one.</summary>
    private volatile Notice? _notice;

    /// <summary>What proctor warns of.</summary>
    public IEnumerable<string> Warnings => _notice?.Warnings ?? [];

    /// <summary>Whether a proctor gets the reports.</summary>
    public bool IsHeard => _notice is not null;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await WhenProctorMayExistAsync(cancellationToken);
        await dean.Adopted.WaitAsync(cancellationToken);
        node.Reeve.InterestsReported += dean.Changed.Set;
        for (var isFirstLeader = true; ; isFirstLeader = false)
        {
            var view = await node.View.WhenAsync(view => LeaderOf(view) is not null, cancellationToken);
            var isConnected = node.Peers.IsConnected(view.Leader!.Value);
            var turn = isConnected ? Stagger.ConnectedTurnOf(view) : Stagger.TurnOf(view, isFirstLeader);
            await Loops.UntilFirstEndsAsync(
                cancellationToken,
                token => FollowAsync(turn, token),
                token => node.View.WhenAsync(it => it.Leader != view.Leader, token)
            );
            _notice = null;
        }
    }

    /// <summary>The node on which proctor should be running.</summary>
    public static Member? LeaderOf(GroupSnapshot view) =>
        view is { Grade: LeaderGrade.Fenced, Leader: { } leader } ? view.Find(leader) : null;

    // A dean needs nothing from etcd, and in a large flock it may have to wait minutes for its turn there.
    private Task WhenProctorMayExistAsync(CancellationToken cancellationToken) =>
        node.Options.Etcd is null
            ? info.WhenCreatedAsync(cancellationToken)
            : Loops.UntilFirstEndsAsync(cancellationToken, info.WhenCreatedAsync, WhenSealedAsync);

    private async Task WhenSealedAsync(CancellationToken cancellationToken)
    {
        for (; ; await Task.Delay(ReportPeriod, node.Clock.Time, cancellationToken))
        {
            try
            {
                if ((await node.Orders.GetAuthorityAsync(cancellationToken)).Lineage != default)
                    return;
            }
            catch (InvalidOperationException)
            {
                // The flock's loop is busy.
            }
        }
    }

    private async Task FollowAsync(TimeSpan turn, CancellationToken cancellationToken)
    {
        _delay = FirstDelay;
        for (var wait = turn; ; wait = Stagger.RetryDelayOf(node.View.Current))
        {
            // A lease would end while this node waits for its turn.
            await Task.Delay(dean.HasExclusive ? TimeSpan.Zero : wait, node.Clock.Time, cancellationToken);
            try
            {
                if (LeaderOf(node.View.Current) is { } leader)
                    await AttendAsync(leader, cancellationToken);
            }
            catch (Exception problem)
                when ((CallFault.IsOfNetwork(problem) || problem is InvalidDataException)
                    && !cancellationToken.IsCancellationRequested
                )
            {
                reporter.LinkEnded(problem.Message);
            }
            _notice = null;
            await Task.Delay(_delay * (0.5 + Random.Shared.NextDouble()), node.Clock.Time, cancellationToken);
            _delay = TimeSpan.FromTicks(Math.Min(2 * _delay.Ticks, MaxDelay.Ticks));
        }
    }

    private async Task AttendAsync(Member leader, CancellationToken cancellationToken)
    {
        using var call = new ProctorPeers.ProctorPeersClient(node.Peers.Connect(leader)).Attend(
            cancellationToken: cancellationToken
        );
        // Each share is complete, so a node that is slower than proctor skips to the newest. Leases never wait for the disk.
        var shares = Channel.CreateBounded<Share>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        using var writing = new SemaphoreSlim(1);
        // A leader of the last release would take a measurement for a broken report.
        var takesLoad = !(ProtocolVersion.Of(leader.Version) < ProtocolVersion.Current);
        await Loops.UntilFirstEndsAsync(
            cancellationToken,
            token => ReadAsync(call.ResponseStream, shares.Writer, token),
            token => TakeAsync(shares.Reader, token),
            token => WriteAsync(SendAsync, token),
            token => takesLoad ? load.RunAsync(SendLoadAsync, token) : Task.Delay(Timeout.InfiniteTimeSpan, token)
        );

        Task SendLoadAsync(NodeLoad report, CancellationToken token) => SendAsync(new() { Load = report }, token);

        async Task SendAsync(DeanReport report, CancellationToken token)
        {
            await writing.WaitAsync(token);
            await call.RequestStream.WriteAsync(report, token);
            // A failed write ends the stream, so nothing else needs the turn.
            writing.Release();
        }
    }

    private async Task ReadAsync(
        IAsyncStreamReader<ProctorMessage> messages,
        ChannelWriter<Share> shares,
        CancellationToken cancellationToken
    )
    {
        var codec = new ShareCodec();
        await foreach (var message in messages.ReadAllAsync(cancellationToken))
        {
            _notice = message.Notice ?? _notice;
            if (codec.Decode(message) is { } share)
                shares.TryWrite(share);
            if (message.Lease is { } lease)
                await dean.ExtendLeasesAsync(lease, cancellationToken);
            if (message is { Share: null, Part: null })
                _delay = FirstDelay;
        }
    }

    private async Task TakeAsync(ChannelReader<Share> shares, CancellationToken cancellationToken)
    {
        while (dean.Take(await shares.ReadAsync(cancellationToken)))
            _delay = FirstDelay;
    }

    private async Task WriteAsync(Func<DeanReport, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        var codec = new ReportCodec();
        var pause = new LoopPause(ReportGap, ReportBurst);
        DeanReport? last = null;
        while (true)
        {
            var report = dean.Report(await readInventory(cancellationToken));
            report.Level = ProtocolVersion.Current;
            report.DiskUsers = disk.Users;
            report.Followed.AddRange(await node.Reeve.ListFollowedApisAsync(cancellationToken));
            var needsLease = report.Instances.Any(instance =>
                instance is { Assignment.Exclusive: true } or { Status.Phase: InstancePhase.Stopping }
            );
            if (needsLease || last is null || !report.SaysTheSameAs(last))
            {
                report.SentTicks = node.Clock.Now().Ticks;
                last = report;
                await send(codec.Encode(report), cancellationToken);
            }
            await Task.Delay(pause.Next(), node.Clock.Time, cancellationToken);
            var idleFrom = node.Clock.Now();
            await WhenDueAsync(report, needsLease, cancellationToken);
            if (!needsLease)
                await WhenStartedAsync(cancellationToken);
            pause.NoteIdle(node.Clock.Now() - idleFrom);
        }
    }

    // In a large flock one report tells of the starts that overlap. A report costs the leader more than all that it says.
    private async Task WhenStartedAsync(CancellationToken cancellationToken)
    {
        var until = node.Clock.Now() + Stagger.GatherTimeOf(node.View.Current);
        while (until - node.Clock.Now() is var left && left > TimeSpan.Zero && dean.IsStarting && !dean.HasExclusive)
            await dean.Changed.WaitAsync(left, cancellationToken);
    }

    // To make a report goes through all instances, so a node at rest mostly looks only at what changes without a signal.
    private async Task WhenDueAsync(DeanReport last, bool needsLease, CancellationToken cancellationToken)
    {
        for (var period = 0; period < MaxQuietPeriods; period++)
        {
            if (await dean.Changed.WaitAsync(ReportPeriod, cancellationToken) || needsLease)
                return;
            if (
                !last.Inventory.Equals(await readInventory(cancellationToken))
                || !last.Volumes.SequenceEqual(picket.Volumes)
            )
                return;
        }
    }
}
