using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Routing;

/// <summary>Tells a stopping instance when no caller's node sends it connections any more, and its open ones have ended.</summary>
/// <param name="hasNode">Whether the daemon is connected. Without it no plan will come, so none is waited for.</param>
internal sealed class RouterDrain(NetworkTable networks, Supervisor supervisor, Func<bool> hasNode, Action<string> log)
{
    /// <summary>Stands for the router where <see cref="Instance.NoteDrained"/> takes the pid of a gateway.</summary>
    public const int Id = 0;

    /// <summary>Most connections end by themselves within this time. One that lasts longer may belong to a pool.</summary>
    private const int PoolAfterMs = 500;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(20),
        IdlePeriod = TimeSpan.FromSeconds(1);

    // With those that the program has closed before the caller had all the data: its link goes when it has exited.
    private static readonly TcpState[] States =
    [
        TcpState.Listening,
        TcpState.SynReceived,
        TcpState.Established,
        TcpState.CloseWait,
        TcpState.FinWait1,
        TcpState.LastAck,
        TcpState.Closing,
    ];

    private Dictionary<Instance, long> _busySinceMs = [];
    private PoolCloser? _pools;
    private bool _canClosePools = true;

    public void Run(CancellationToken stopping)
    {
        HashSet<Instance> quiet = [];
        while (!stopping.IsCancellationRequested)
        {
            var seen = supervisor.Revision;
            var draining = supervisor
                .Table.All.Where(it => it.View.State is { DrainDueBootMs: > 0, Network.InFlock: true })
                .Where(it => it.View.State.Phase == InstancePhase.Stopping)
                .ToList();
            var before = quiet;
            quiet = [.. draining.Where(IsQuiet)];
            // Twice in a row, because a first packet may have been on its way.
            foreach (var instance in quiet.Intersect(before))
                instance.NoteDrained(Id);
            if (TryClosePools(FindLasting(draining.Except(quiet))))
                continue;
            EndPoolCloser();
            if (draining.Count > 0)
                stopping.WaitHandle.WaitOne(LookPeriod);
            else
                supervisor.WaitForChange(seen, IdlePeriod);
        }
        EndPoolCloser();
    }

    private HashSet<uint> FindLasting(IEnumerable<Instance> busy)
    {
        var now = Libc.BootMs;
        _busySinceMs = busy.ToDictionary(it => it, it => _busySinceMs.GetValueOrDefault(it, now));
        var lasting = _busySinceMs.Where(it => now - it.Value >= PoolAfterMs).Select(it => it.Key.View.State.Network);
        return [.. lasting.OfType<NetworkState>().Select(network => Ipv4.Parse(network.Address))];
    }

    // Returns whether it has done so until the next look.
    private bool TryClosePools(HashSet<uint> addresses)
    {
        if (addresses.Count == 0)
            _canClosePools = true;
        if (addresses.Count == 0 || !_canClosePools)
            return false;
        try
        {
            _pools ??= new(networks.OpenRouter());
            _pools.Run(addresses, LookPeriod);
        }
        catch (IOException problem)
        {
            log($"Callers are not asked to close their HTTP connections to a stopping instance. {problem.Message}");
            _canClosePools = false;
        }
        return _canClosePools;
    }

    private void EndPoolCloser()
    {
        _pools?.Dispose();
        _pools = null;
    }

    private bool IsQuiet(Instance instance)
    {
        var rules = networks.Flows;
        if (rules.IsOffered(instance.Spec.Id) && hasNode())
            return false;
        try
        {
            using var kernel = networks.Find(SidecarRules.NetworkOf(instance.Spec))?.TryOpenDiagnostics();
            return kernel is null || !rules.HasCalls(instance.Spec, TcpSocket.List(kernel, States));
        }
        catch (IOException)
        {
            // The drain has a time limit.
            return false;
        }
    }
}
