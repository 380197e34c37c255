using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Crux.Placement.Replicas;
using Crux.Placement.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Leases;
using Crux.Store.Manifests;

namespace Crux.Placement.Dean;

/// <summary>Runs a <see cref="DeanMachine"/>: writes shares to disk, fetches artifacts, and calls picket.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class DeanDriver(
    DeanMachine machine,
    ShareStore store,
    Wakeup changed,
    MoveDriver moves,
    ReplicaDriver replicas,
    NodeContext node,
    IPicket picket,
    IPastiche pastiche,
    ManifestSystem manifests,
    IngressLink ingress,
    PlacementReporter reporter
)
{
    private readonly RolloutWitness _witness = new(node, pastiche, ingress, changed);
    private readonly ImageUnpacker _unpacker = new(node, picket, pastiche, changed);
    private readonly MountSurveyor _surveyor = new(picket, node.Clock.Time, changed);
    private readonly ShareSecrets _secrets = new(node, manifests, reporter);
    private readonly Lock _gate = new();
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private readonly TaskCompletionSource _adopted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Dictionary<string, string> _prepared = [];

    /// <summary>Set whenever the report may have changed.</summary>
    public Wakeup Changed => changed;

    /// <summary>Completes when picket has said what already runs. A report before that would tell proctor that nothing does.</summary>
    public Task Adopted => _adopted.Task;

    /// <summary>Why the share is not on disk; null if it is.</summary>
    public string? DiskProblem { get; private set; }

    /// <summary>Whether the node's share has an instance that needs a lease.</summary>
    public bool HasExclusive => machine.Share?.Stored.Assignments.Any(it => it.Assignment.Exclusive) == true;

    /// <summary>Whether an instance of the share is on its way to its first check.</summary>
    public bool IsStarting
    {
        get
        {
            lock (_gate)
                return machine.Report().Exists(instance => instance.IsComing());
        }
    }

    public string? ListOf(string id) =>
        machine.Share?.Stored.Assignments.FirstOrDefault(it => it.Assignment.Id == id)?.Assignment.List;

    public Task RunAsync(CancellationToken cancellationToken)
    {
        // At once, because adopted processes are registering again.
        Update(() => _witness.Take(machine.Duties));
        _secrets.Follow(machine.Share?.Stored);
        node.Reeve.Shadowing = machine.Duties.Shadowing.ToHashSet();
        return Loops.UntilFirstEndsAsync(
            cancellationToken,
            FollowPicketAsync,
            StepAsync,
            _witness.RunAsync,
            _unpacker.RunAsync,
            _surveyor.RunAsync,
            token => _secrets.RunAsync(ListRunning, token),
            token => moves.RunAsync(changed.Set, token),
            token => replicas.RunAsync(() => Update(() => machine.Replicas = replicas.Copies), token)
        );
    }

    public List<string> ListNeeded()
    {
        lock (_gate)
            return [.. machine.Needed];
    }

    public DeanReport Report(NodeInventory inventory)
    {
        lock (_gate)
        {
            var report = machine.Report(inventory);
            // Before the volumes, so that a copy that becomes one just now is reported as at least one of both.
            report.Moves = moves.Report();
            replicas.AddTo(report);
            report.Volumes.AddRange(picket.Volumes);
            foreach (var (key, problem) in _prepared)
            {
                if ((problem.Length > 0 ? problem : _unpacker.ResultOf(key)) is { } result)
                    report.Prepared[key] = result;
            }
            _surveyor.AddTo(report);
            return _witness.AddTo(report);
        }
    }

    /// <summary>Takes proctor's share; false if it is older than the node's. One caller at a time.</summary>
    public bool Take(Share offer)
    {
        var before = machine.Share ?? new DeanShare(new StoredShare(), []);
        if (before.Take(offer, Signatures.Of(node)) is not { } share)
            return false;
        DiskProblem = store.Write(share.Stored);
        if (DiskProblem is not null)
            share = share.RefuseNew(before, DiskProblem);
        foreach (var refusal in share.Refused.DistinctBy(it => (it.Assignment.Service, it.Reason)))
            reporter.Refused(refusal.Assignment.Id, refusal.Reason);
        var prepared = share.Stored.Duties?.Prepare.ToDictionary(
            it => it.Key,
            it => DiskProblem ?? InstalledPrograms.FindProblem(it.Value) ?? ""
        );
        // Before any instance of this share starts.
        _secrets.Follow(share.Stored);
        node.Reeve.Shadowing = share.Stored.Duties?.Shadowing.ToHashSet() ?? [];
        Update(() =>
        {
            machine.Share = share;
            _prepared = prepared ?? [];
            _unpacker.Take(machine.Duties);
            _surveyor.Take(machine.Duties);
        });
        _witness.Take(machine.Duties);
        moves.Take(machine.Duties.Moves);
        replicas.Take(machine.Duties.Replicas);
        return true;
    }

    public async Task ExtendLeasesAsync(LeaseGrant grant, CancellationToken cancellationToken)
    {
        var until = Instant.Min(new Instant(grant.SentTicks), node.Clock.Now()) + LeaseBook.Length;
        foreach (var id in grant.Ids)
            await AskPicketAsync(id, () => picket.ExtendLeaseAsync(id, until, cancellationToken));
    }

    private bool IsWanted(string id)
    {
        lock (_gate)
            return machine.IsWanted(id);
    }

    private (StoredShare, List<StoredAssignment>) ListRunning()
    {
        lock (_gate)
        {
            var share = machine.Share?.Stored ?? new();
            var live = machine.Statuses.Where(it => it.Phase != InstancePhase.Stopped).Select(it => it.Id).ToHashSet();
            return (share, [.. share.Assignments.Where(it => live.Contains(it.Spec.Id))]);
        }
    }

    private void Update(Action change)
    {
        lock (_gate)
        {
            change();
            picket.Stage(machine.Stages());
            manifests.EnvoyValues = [.. EnvoyValues.Of(machine.Share?.Stored)];
        }
        _wakeup.Set();
        Changed.Set();
    }

    private async Task FollowPicketAsync(CancellationToken cancellationToken)
    {
        await foreach (var statuses in picket.WatchAsync(cancellationToken))
        {
            Update(() => machine.Statuses = statuses);
            _adopted.TrySetResult();
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        await Adopted.WaitAsync(cancellationToken);
        var (requests, rendering) = (new List<Task>(), Task.CompletedTask);
        try
        {
            while (true)
            {
                (List<InstanceSpec> Starts, List<string> Stops) step;
                List<string> discards;
                bool hasRequests;
                lock (_gate)
                {
                    step = machine.Step(node.Clock.Now());
                    discards = machine.TakeDiscards(node.Clock.Now());
                    hasRequests = machine.HasRequests;
                }
                // A request fails only if something is broken, and that stops the daemon.
                await Task.WhenAll(requests.Where(request => request.IsFaulted));
                requests.RemoveAll(request => request.IsCompletedSuccessfully);
                requests.AddRange(
                    step.Stops.Select(id => AskPicketAsync(id, () => picket.StopAsync(id, cancellationToken)))
                );
                requests.AddRange(
                    discards.Select(id => AskPicketAsync(id, () => picket.DiscardFilesAsync(id, cancellationToken)))
                );
                requests.AddRange(step.Starts.Select(spec => StartAsync(spec, cancellationToken)));
                if (rendering.IsCompleted)
                    requests.Add(rendering = RenderAsync(cancellationToken));
                await _wakeup.WaitAsync(
                    hasRequests ? DeanMachine.RetryDelay : Timeout.InfiniteTimeSpan,
                    cancellationToken
                );
            }
        }
        finally
        {
            if (cancellationToken.IsCancellationRequested)
                await Task.WhenAll(requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RenderAsync(CancellationToken cancellationToken)
    {
        List<InstanceSpec> specs;
        lock (_gate)
            specs = [.. machine.WithNewFiles];
        foreach (var spec in specs)
        {
            try
            {
                await picket.RenderAsync(await RevealAsync(spec, cancellationToken), cancellationToken);
            }
            catch (Exception problem) when (problem is SecretException or InstanceRefusedException)
            {
                reporter.FilesDelayed(spec.Id, problem.Message);
            }
        }
    }

    private async Task StartAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        var (refusal, mayPass) = ("", false);
        try
        {
            var paths = new List<string>();
            foreach (var sum in ListedService.ChecksumsOf(spec))
                paths.Add(await pastiche.FetchAsync(Checksum.Parse(sum), cancellationToken));
            spec = await RevealAsync(spec, cancellationToken);
            // A fetch can take minutes, and the share may have changed.
            if (IsWanted(spec.Id))
                await picket.StartAsync(spec, paths, cancellationToken);
        }
        catch (Exception problem)
            when (problem
                    is IOException
                        or SecretException
                        or InstanceRefusedException
                        or FormatException
                        or UnauthorizedAccessException
            )
        {
            reporter.Refused(spec.Id, refusal = problem.Message);
            // A launcher that has died during the start is soon back.
            mayPass =
                problem is SecretException or InstanceRefusedException { InnerException: EndOfStreamException }
                || (problem is IOException && machine.Duties.Fetch.Contains(spec.Artifact));
        }
        Update(() => machine.Started(spec.Id, refusal, node.Clock.Now(), mayPass));
    }

    private async Task<InstanceSpec> RevealAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        spec = EnvoyValues.Bind(spec, machine.Share?.Stored);
        if (
            spec.Secrets.Count == 0
            || machine.Share?.Stored is not { } share
            || share.Assignments.FirstOrDefault(it => it.Spec.Id == spec.Id) is not { } stored
        )
            return spec;
        // Its files may have changed meanwhile, together with the manifest.
        if ((spec = EnvoyValues.Bind(stored.Spec, share)).Secrets.Count == 0)
            return spec;
        return SpecMapper.Reveal(spec, await _secrets.ReadAsync(share, stored, cancellationToken));
    }

    private async Task AskPicketAsync(string id, Func<Task> request)
    {
        try
        {
            await request();
        }
        catch (InstanceRefusedException problem)
        {
            reporter.PicketUnavailable(id, problem.Message);
        }
    }
}
