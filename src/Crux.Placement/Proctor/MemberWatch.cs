using System.Net;
using System.Runtime;
using Crux.Node.Systems;
using Crux.Scheduling.Nodes;

namespace Crux.Placement.Proctor;

/// <summary>What proctor's steps need of the flock's view. It goes through all members only when the view has changed.</summary>
internal sealed class MemberWatch(NodeContext node)
{
    private const int LargeFlock = 1_000;

    /// <summary>A large view shows new names no more often.</summary>
    private static readonly TimeSpan SeekPeriod = TimeSpan.FromSeconds(1);

    private GroupSnapshot? _view;
    private Instant _seekAt;

    /// <summary>How many members are alive, named or not.</summary>
    public int Alive { get; private set; }

    public bool IsAlive(NodeId id) => _view?.Find(id) is { Status: MemberStatus.Alive };

    /// <summary>Takes the newest view, and ends the streams of the nodes that are not alive in it.</summary>
    public void Look(DeanDesk deans)
    {
        var view = node.View.Current;
        if (!ReferenceEquals(view, _view))
        {
            _view = view;
            Alive =
                view.Size - view.UnnamedUnreachable - view.Members.Count(member => member.Status != MemberStatus.Alive);
            deans.DropUnless(IsAlive);
            // A full collection that stops the process can take as long as the leader's lease, once the heap has a gigabyte.
            if (view.Size >= LargeFlock)
                GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        }
        if (view.IsPartial && node.Clock.Now() >= _seekAt)
            SeekAway(view, deans.Snapshot.Situation.Book);
    }

    // A restarted daemon has no name in a large view until somebody asks. It would get the short grace of a dead node.
    private void SeekAway(GroupSnapshot view, NodeBook book)
    {
        var hosts = new List<NetAddress>();
        foreach (var id in book.Away.Where(view.MayBeUnnamed))
        {
            if (IPAddress.TryParse(book.Nodes[id].Inventory.Address, out var address))
                hosts.Add(NetAddress.From(address, node.Facts.Address.Port));
        }
        if (hosts.Count == 0)
            return;
        _seekAt = node.Clock.Now() + SeekPeriod;
        node.Peers.Seek(hosts, everybody: false);
    }
}
