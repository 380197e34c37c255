using System.Collections.Concurrent;
using Crux.Plumbing;

namespace Crux.Placement.Proctor;

/// <summary>
/// Tells a dead machine from one whose daemon restarts. The kernel of the second still answers at the daemon's port, if only to refuse.
/// </summary>
/// <remarks>Thread-safe. It runs on every voter, so that the next leader already knows about the last one.</remarks>
internal sealed class MachineWatch(
    IGroupView view,
    Func<NetAddress, CancellationToken, Task<bool>> isSilent,
    TimeProvider time
)
{
    /// <summary>Further nodes that leave are not probed, and get the whole grace.</summary>
    private const int MaxAtOnce = 256;

    /// <summary>Longer than any grace that a probe could shorten, with an election before it.</summary>
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(30);

    /// <summary>A machine that shuts down answers at first.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<NodeId, bool> _silent = [];

    public event Action? Changed;

    /// <summary>Whether the node has left the view a short time ago, and its machine did not answer the last probe.</summary>
    public bool IsDown(NodeId node) => _silent.GetValueOrDefault(node) && !IsAlive(view.Current, node);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var probes = new List<Task>();
        var before = view.Current;
        await foreach (var current in view.WatchAsync(cancellationToken))
        {
            await Task.WhenAll(probes.Where(probe => probe.IsFaulted));
            probes.RemoveAll(probe => probe.IsCompleted);
            var isVoter = current.Leader == current.Self || current.Voters.Contains(current.Self);
            foreach (var member in isVoter ? before.Members : [])
            {
                var hasLeft = member.Status == MemberStatus.Alive && !IsAlive(current, member.Id);
                if (hasLeft && probes.Count < MaxAtOnce && _silent.TryAdd(member.Id, false))
                    probes.Add(WatchAsync(member, cancellationToken));
            }
            before = current;
        }
    }

    private static bool IsAlive(GroupSnapshot view, NodeId node) => view.Find(node) is { Status: MemberStatus.Alive };

    private Task WatchAsync(Member member, CancellationToken cancellationToken) =>
        Loops.UntilFirstEndsAsync(
            cancellationToken,
            token => ProbeAsync(member, token),
            token => view.WhenAsync(it => IsAlive(it, member.Id), token),
            token => Task.Delay(WatchTime, time, token)
        );

    private async Task ProbeAsync(Member member, CancellationToken cancellationToken)
    {
        try
        {
            for (; ; await Task.Delay(Pause, time, cancellationToken))
            {
                _silent[member.Id] = await isSilent(member.Address, cancellationToken);
                Changed?.Invoke();
            }
        }
        finally
        {
            _silent.TryRemove(member.Id, out _);
        }
    }
}
