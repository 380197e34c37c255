using System.Diagnostics;
using Crux.Hollow.Site;
using Crux.Node.Flock;
using Crux.Services;

namespace Crux.Hollow.Real;

/// <summary>
/// A real flock's view with the hollow nodes added. It behaves as the view of a large flock does: a member has no name and no key until
/// somebody asks for them, changes show once a second, and a node that is switched off stays for a few seconds.
/// </summary>
internal sealed class SiteView(FlockDriver flock, SiteKeys keys, SiteFiles files) : IMembership
{
    private static readonly TimeSpan ShowPeriod = TimeSpan.FromSeconds(1);

    /// <summary>About what the flock's simulator measures from a crash until its eviction.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private readonly Latest<GroupSnapshot> _snapshots = new(flock.Current);
    private readonly Dictionary<NetAddress, int> _numbers = keys
        .Members.Index()
        .ToDictionary(it => it.Item.Address.WithPort(0), it => it.Index);
    private readonly Presence[] _nodes = new Presence[keys.Members.Length];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private bool _isChanged;

    public GroupSnapshot Current => _snapshots.Current;

    public Instant FencedUntil => flock.FencedUntil;

    public IAsyncEnumerable<GroupSnapshot> WatchAsync(CancellationToken cancellationToken) =>
        _snapshots.WatchAsync(cancellationToken);

    public Task<int> SeekAsync(IReadOnlyList<NetAddress> hosts, bool everybody)
    {
        var sought = everybody
            ? keys.Layout.All
            : hosts.Select(host => _numbers.GetValueOrDefault(host.WithPort(0), -1));
        var missing = 0;
        lock (_gate)
        {
            foreach (var node in sought.Where(node => node >= 0 && _nodes[node].Incarnation != 0))
            {
                _isChanged |= _nodes[node].Named is null;
                _nodes[node].Named ??= keys.Members[node] with { Incarnation = _nodes[node].Incarnation };
                missing += Current.Find(keys.Members[node].Id) is null ? 1 : 0;
            }
        }
        return Task.FromResult(missing);
    }

    public async Task RunAsync() => await await Task.WhenAny(FollowFlockAsync(), FollowPowerAsync());

    private async Task FollowFlockAsync()
    {
        await foreach (var _ in flock.WatchAsync(CancellationToken.None))
        {
            lock (_gate)
                Show();
        }
    }

    private async Task FollowPowerAsync()
    {
        using var timer = new PeriodicTimer(ShowPeriod);
        do
        {
            var power = files.Power.Read() ?? [];
            lock (_gate)
            {
                for (var node = 0; node < power.Length; node++)
                    Follow(ref _nodes[node], power[node]);
                if (_isChanged)
                    Show();
            }
        } while (await timer.WaitForNextTickAsync());
    }

    private void Follow(ref Presence node, byte incarnation)
    {
        var now = _clock.Elapsed;
        if (incarnation != node.Incarnation && (incarnation != 0 || now - node.SeenAt >= DetectionTime))
        {
            node = new Presence { Incarnation = incarnation };
            _isChanged = true;
        }
        if (incarnation != 0)
            node.SeenAt = now;
    }

    private void Show()
    {
        var real = flock.Current;
        var named = _nodes.Select(node => node.Named).OfType<Member>().ToList();
        foreach (var member in real.Members)
            named.Insert(
                ~named.BinarySearch(member, Comparer<Member>.Create((one, other) => one.Id.CompareTo(other.Id))),
                member
            );
        _isChanged = false;
        _snapshots.Publish(
            real with
            {
                Members = [.. named],
                Size = real.Size + _nodes.Count(node => node.Incarnation != 0),
                Revision = Current.Revision + 1,
            }
        );
    }

    private record struct Presence(byte Incarnation, TimeSpan SeenAt, Member? Named);
}
