using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;

namespace Crux.Placement.Volumes;

/// <summary>Carries out this node's <see cref="MoveDuty"/>s, and says how far they are.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class MoveDriver(NodeContext node, VolumeAccess? access) : IDisposable
{
    /// <summary>Moves to this node that make early passes at a time. The others wait.</summary>
    private const int MaxCopies = 2;

    private static readonly TimeSpan RepeatPeriod = TimeSpan.FromSeconds(5);

    private readonly PlacementReporter _reporter = new(node.Loggers);
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private readonly SemaphoreSlim _turns = new(MaxCopies);
    private readonly Dictionary<(string Owner, ulong Id, MoveTask Task), Job> _jobs = [];
    private volatile IReadOnlyList<MoveDuty> _duties = [];
    private volatile IReadOnlyList<VolumeReceiver> _receivers = [];

    /// <summary>Null on a node without processes.</summary>
    public VolumeAccess? Access => access;

    public IReadOnlyList<MoveDuty> Duties => _duties;

    /// <summary>Never give it the duties of the share on disk: what proctor wanted deleted then may be the last copy now.</summary>
    public void Take(IReadOnlyList<MoveDuty> duties)
    {
        _duties = Access is null ? [] : duties;
        _wakeup.Set();
    }

    public MoveReport? Report()
    {
        if (Access is null)
            return null;
        var stored = Access.Incoming.Select(it => new MoveProgress
        {
            Owner = it.Owner,
            Id = it.Id,
            Stage = it.Complete ? CopyStage.Complete : CopyStage.Copying,
        });
        return new MoveReport
        {
            Obstacle = Access.FindObstacle(CopyCommands.Program) ?? "",
            Incoming = { _receivers.Select(it => it.Progress).UnionBy(stored, it => (it.Owner, it.Id)) },
            OneOffOwners = { Access.OneOffOwners },
        };
    }

    /// <param name="changed">Called when the report may have changed.</param>
    public async Task RunAsync(Action changed, CancellationToken cancellationToken)
    {
        try
        {
            for (
                ;
                ;
                await _wakeup.WaitAsync(_jobs.Count > 0 ? RepeatPeriod : Timeout.InfiniteTimeSpan, cancellationToken)
            )
            {
                // A job fails only if something is broken, and that stops the daemon.
                await Task.WhenAll(_jobs.Values.Select(job => job.Running).Where(running => running.IsFaulted));
                var wanted = _duties
                    .Where(duty => duty.Task is not (MoveTask.Send or MoveTask.Seal))
                    .DistinctBy(KeyOf)
                    .ToDictionary(KeyOf);
                var ended = _jobs.Keys.Except(wanted.Keys).ToList();
                foreach (var key in ended)
                    await EndAsync(key);
                foreach (var (key, duty) in wanted)
                {
                    if (!_jobs.TryGetValue(key, out var job))
                        _jobs[key] = job = Begin(duty, changed);
                    job.Receiver?.Take(duty);
                }
                _receivers = [.. _jobs.Values.Select(job => job.Receiver).OfType<VolumeReceiver>()];
                if (ended.Count + wanted.Count > 0)
                    changed();
            }
        }
        finally
        {
            foreach (var key in _jobs.Keys.ToList())
                await EndAsync(key);
        }
    }

    public void Dispose() => _turns.Dispose();

    private static (string Owner, ulong Id, MoveTask Task) KeyOf(MoveDuty duty) =>
        (duty.Owner, duty.Id, duty.Task == MoveTask.Finish ? MoveTask.Receive : duty.Task);

    private Job Begin(MoveDuty duty, Action changed)
    {
        var ending = new CancellationTokenSource();
        if (KeyOf(duty).Task != MoveTask.Receive || duty.PeerId.Length != NodeId.SizeBytes)
            return new Job(RepeatAsync(duty, changed, ending.Token), ending, Receiver: null);
        var receiver = new VolumeReceiver(duty, Access!, _turns, node, changed);
        receiver.Take(duty);
        return new Job(receiver.RunAsync(ending.Token), ending, receiver);
    }

    private async Task EndAsync((string, ulong, MoveTask) key)
    {
        _jobs.Remove(key, out var job);
        using var ending = job!.Ending;
        await ending.CancelAsync();
        await job.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Until proctor has seen the effect. A call of a job that has just ended may still reach the launcher after this one.
    private async Task RepeatAsync(MoveDuty duty, Action changed, CancellationToken cancellationToken)
    {
        var kind = duty.Task switch
        {
            MoveTask.Activate => VolumeChangeKind.Activate,
            MoveTask.Discard => VolumeChangeKind.Discard,
            MoveTask.Unseal => VolumeChangeKind.Unseal,
            MoveTask.Expire => VolumeChangeKind.Expire,
            _ => VolumeChangeKind.None,
        };
        for (; kind != VolumeChangeKind.None; await Task.Delay(RepeatPeriod, node.Clock.Time, cancellationToken))
        {
            try
            {
                await Access!.ChangeAsync(
                    new VolumeChange
                    {
                        Kind = kind,
                        Owner = duty.Owner,
                        Id = duty.Id,
                    },
                    cancellationToken
                );
                _reporter.VolumesChanged(duty.Owner, kind);
                changed();
            }
            catch (InstanceRefusedException problem)
            {
                _reporter.VolumeChangeDelayed(duty.Owner, kind, problem.Message);
            }
        }
    }

    private sealed record Job(Task Running, CancellationTokenSource Ending, VolumeReceiver? Receiver);
}
