using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Volumes;

/// <summary>The new node's part in one move: early passes while the instance runs, and the last one when proctor has stopped it.</summary>
/// <param name="turns">Taken for the early passes.</param>
/// <param name="changed">Called when <see cref="Progress"/> has news.</param>
internal sealed class VolumeReceiver(
    MoveDuty duty,
    VolumeAccess access,
    SemaphoreSlim turns,
    NodeContext node,
    Action changed
)
{
    /// <summary>Before the instance may stop, however much it writes.</summary>
    private const int MaxEarlyPasses = 5;

    /// <summary>Of programs, in a row. A node or a launcher that is away is waited for.</summary>
    private const int MaxFailures = 3;

    /// <summary>While the stop is delayed, passes take at most one part in so many of the time.</summary>
    private const int RefreshShare = 5;

    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(1),
        RefreshPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2),
        ReportPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a step may make no progress: in the last pass, while the instance is down, and otherwise.
    /// Both are below the 5 minutes after which a waiting rsync sends a sign of life, which is why it never gives up by itself.
    /// </summary>
    private static readonly TimeSpan LastStallLimit = TimeSpan.FromMinutes(2),
        StallLimit = TimeSpan.FromMinutes(4);

    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private FileLedger _ledger = new();
    private volatile MoveProgress _progress = new() { Owner = duty.Owner, Id = duty.Id };
    private volatile bool _isLast;
    private Instant _reportAt;
    private long _bytes;

    public MoveProgress Progress => _progress;

    /// <summary>Takes the newest duty of its move.</summary>
    public void Take(MoveDuty newest)
    {
        _isLast = newest.Task == MoveTask.Finish;
        if (_isLast)
            _wakeup.Set();
    }

    /// <summary>Ends when the copy is complete or has failed for good.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var failures = 0; _progress.Stage is not (CopyStage.Complete or CopyStage.Failed); )
        {
            var isLast = _isLast;
            try
            {
                await ChangeAsync(VolumeChangeKind.Prepare, cancellationToken);
                if (isLast || access.Incoming.Any(it => it.Complete && (it.Owner, it.Id) == (duty.Owner, duty.Id)))
                    await FinishAsync(cancellationToken);
                else
                    await _wakeup.WaitAsync(await CatchUpAsync(cancellationToken), cancellationToken);
                failures = 0;
            }
            catch (Exception problem)
                when (!cancellationToken.IsCancellationRequested
                    && (problem is CopyException or InstanceRefusedException || CallFault.IsOfNetwork(problem))
                )
            {
                // What the failed pass has left is unknown.
                _ledger = new FileLedger();
                // The instance is down during the last pass, and starts again sooner where it was.
                var isFinal = isLast || WillRecur(problem) || (problem is CopyException && ++failures >= MaxFailures);
                Report(isFinal ? CopyStage.Failed : CopyStage.Copying, Explain(problem));
                await _wakeup.WaitAsync(RetryDelay, cancellationToken);
            }
        }
    }

    private static bool WillRecur(Exception problem) =>
        problem
            is CopyException { WillRecur: true }
                or InstanceRefusedException { InnerException: null }
                or RpcException { StatusCode: StatusCode.FailedPrecondition };

    private string Explain(Exception problem) =>
        problem switch
        {
            CopyException or InstanceRefusedException => $"On {node.Facts.Name}: {problem.Message}",
            RpcException { Status: { DebugException: null, Detail: { Length: > 0 } detail } } =>
                $"The old node says: {detail}",
            _ => $"{node.Facts.Name} has no connection to the old node.",
        };

    // Returns the time until the next pass.
    private async Task<TimeSpan> CatchUpAsync(CancellationToken cancellationToken)
    {
        while (!await turns.WaitAsync(ReportPeriod, cancellationToken))
        {
            if (_isLast)
                return TimeSpan.Zero;
        }
        try
        {
            var before = TimeSpan.MaxValue;
            for (var passes = 1; ; passes++)
            {
                var began = node.Clock.Now();
                await PassAsync(isLast: false, cancellationToken);
                var took = node.Clock.Now() - began;
                if (
                    _isLast
                    || _progress.Stage == CopyStage.CaughtUp
                    || took < ShortPass
                    || took > before / 2
                    || passes == MaxEarlyPasses
                )
                {
                    Report(CopyStage.CaughtUp);
                    return RefreshPeriod + (took * RefreshShare);
                }
                before = took;
            }
        }
        finally
        {
            turns.Release();
        }
    }

    private async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (!access.Incoming.Any(it => it.Complete && (it.Owner, it.Id) == (duty.Owner, duty.Id)))
            await PassAsync(isLast: true, cancellationToken);
        await ChangeAsync(VolumeChangeKind.Complete, cancellationToken);
        Report(CopyStage.Complete);
    }

    // On a connection of its own, because data that a slow disk has yet to take would hold up the node's other calls.
    private async Task PassAsync(bool isLast, CancellationToken cancellationToken)
    {
        var id = NodeId.Read(duty.PeerId.Span);
        if (node.View.Current.MayBeUnnamed(id))
            await node.Orders.MeetEverybodyAsync(cancellationToken);
        var separate = node.Peers.OpenSeparate(
            node.View.Current.Find(id) ?? throw new IOException("The old node is not in the flock now.")
        );
        using var connection = separate.Connection;
        using var watch = new ProgressWatch(isLast ? LastStallLimit : StallLimit, node.Clock.Time, cancellationToken);
        await new CopyPass(
            duty,
            access,
            new MovePeers.MovePeersClient(separate.Invoker),
            _ledger,
            Count,
            watch
        ).RunAsync(isLast);
    }

    private async Task ChangeAsync(VolumeChangeKind kind, CancellationToken cancellationToken)
    {
        using var watch = new ProgressWatch(StallLimit, node.Clock.Time, cancellationToken);
        try
        {
            var change = new VolumeChange
            {
                Kind = kind,
                Owner = duty.Owner,
                Id = duty.Id,
                Names = { duty.Volumes },
                Bytes = duty.Bytes,
            };
            await access.ChangeAsync(change, watch.Token);
        }
        catch (Exception) when (watch.HasStalled)
        {
            throw CopyException.ForStall(watch);
        }
    }

    private void Count(int bytes)
    {
        _bytes += bytes;
        if (node.Clock.Now() >= _reportAt)
            Report(_progress.Stage);
    }

    private void Report(CopyStage stage, string problem = "")
    {
        _progress = new MoveProgress(_progress)
        {
            Stage = stage,
            Bytes = _bytes,
            Problem = problem,
        };
        _reportAt = node.Clock.Now() + ReportPeriod;
        changed();
    }
}
