using Crux.Khan.Planning;
using Crux.Launcher.Disks;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;

namespace Crux.Placement.Dean;

/// <summary>Follows the disk that holds this node's instances, and while it is low, what uses it. Reports never wait for it.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class DiskWatch
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2),
        CountPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Counting files takes at most one part in so many of the time.</summary>
    private const int CountShare = 10;

    private readonly NodeContext _node;
    private readonly IPicket _picket;
    private readonly Wakeup _moved;
    private readonly Lock _gate = new();
    private DiskSpace _space;
    private volatile string _users = "";

    internal DiskWatch(NodeContext node, IPicket picket)
    {
        (_node, _picket, _moved) = (node, picket, new Wakeup(node.Clock.Time));
        Look();
    }

    /// <summary>Names the node and what uses its disk; null unless that is low.</summary>
    public string? Warning
    {
        get
        {
            if (Space is not { IsLow: true } space)
                return null;
            var name = _node.View.Current.Find(_node.Facts.Id)?.Name ?? _node.Facts.Name;
            var users = Users is { Length: > 0 } largest ? $" The space is used by {largest}." : "";
            return $"The disk of {name} is {100 - (100 * space.FreeBytes / space.TotalBytes)}% full.{users} See 'crux node disk {name}'.";
        }
    }

    /// <summary>The figure for proctor.</summary>
    internal DiskSpace Space
    {
        get
        {
            lock (_gate)
                return _space;
        }
    }

    /// <summary>Empty unless the disk is low.</summary>
    internal string Users => Space.IsLow ? _users : "";

    /// <summary>That of a node that has a dean.</summary>
    internal Task RunAsync(CancellationToken cancellationToken) =>
        Loops.UntilFirstEndsAsync(cancellationToken, LookAsync, CountAsync);

    private void Look()
    {
        var (room, before) = (_picket.ReadDisk(), Space);
        var next = DiskGauge.Next(before, new(room.TotalBytes, room.FreeBytes));
        if (next == before)
            return;
        lock (_gate)
            _space = next;
        _moved.Set();
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(LookPeriod, _node.Clock.Time, cancellationToken);
            Look();
        }
    }

    private async Task CountAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _moved.WaitAsync(Space.IsLow ? CountPeriod : Timeout.InfiniteTimeSpan, cancellationToken);
            var began = _node.Clock.Now();
            _users = Space.IsLow
                ? DiskText.Largest(await _picket.MeasureDiskAsync(prune: false, cancellationToken))
                : "";
            await Task.Delay((_node.Clock.Now() - began) * CountShare, _node.Clock.Time, cancellationToken);
        }
    }
}
