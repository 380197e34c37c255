using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Links;
using Crux.Scheduling.Proctor;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>Proctor's end of the deans' streams. It answers leases at once, and keeps each dean's newest report for the next step.</summary>
/// <remarks>Thread-safe. Its lock is never held during a step.</remarks>
public sealed class DeanDesk(LeaseBook leases, ProctorSnapshot snapshot, NodeContext node, Wakeup planner)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, DeanConnection> _deans = [];
    private Dictionary<NodeId, DeanNews> _news = [];
    private Dictionary<NodeId, NodeLoad?> _loads = [];
    private Notice _notice = new();
    private volatile ProctorSnapshot _snapshot = snapshot;
    private bool _isClosed;

    /// <summary>The state after the last step.</summary>
    public ProctorSnapshot Snapshot => _snapshot;

    /// <summary>Serves one dean's stream until either side ends it.</summary>
    public async Task AttendAsync(
        NodeId dean,
        IAsyncStreamReader<DeanReport> reports,
        IAsyncStreamWriter<ProctorMessage> messages,
        CancellationToken cancellationToken
    )
    {
        var connection = new DeanConnection(node.Clock.Time);
        lock (_gate)
        {
            // Under the lock, so that a view that comes later finds this stream.
            if (_isClosed || node.View.Current.Find(dean) is not { Status: MemberStatus.Alive })
                return;
            Drop(dean);
            _deans[dean] = connection;
        }
        try
        {
            await Loops.UntilFirstEndsAsync(
                cancellationToken,
                token => connection.WriteAsync(messages, token),
                ReadAsync
            );
        }
        finally
        {
            lock (_gate)
            {
                if (_deans.GetValueOrDefault(dean) == connection)
                    Drop(dean);
            }
        }

        async Task ReadAsync(CancellationToken token)
        {
            var codec = new ReportCodec();
            while (await reports.MoveNext(token))
            {
                if (reports.Current.Load is { } load)
                    Receive(dean, connection, load);
                else
                    Receive(
                        dean,
                        connection,
                        codec.Decode(reports.Current) ?? throw CallFault.Refused("The report is incomplete.")
                    );
            }
        }
    }

    /// <summary>Ends the streams of the nodes that are not alive.</summary>
    public void DropUnless(Func<NodeId, bool> isAlive)
    {
        lock (_gate)
        {
            foreach (var gone in _deans.Keys.Where(dean => !isAlive(dean)).ToList())
                Drop(gone);
        }
    }

    /// <summary>What has happened since the last call.</summary>
    public Dictionary<NodeId, DeanNews> TakeNews()
    {
        lock (_gate)
            return Interlocked.Exchange(ref _news, []);
    }

    /// <summary>The newest measurements since the last call. They are null for a node whose stream has ended.</summary>
    public Dictionary<NodeId, NodeLoad?> TakeLoads()
    {
        lock (_gate)
            return Interlocked.Exchange(ref _loads, []);
    }

    public void Publish(ProctorStep step)
    {
        var notice = new Notice { Warnings = { step.Snapshot.Warnings } };
        lock (_gate)
        {
            // Before the shares, because a dean that has one asks for its secrets and leases, and the snapshot answers that.
            _snapshot = step.Snapshot;
            if (step.Snapshot.IsFirstProctor)
                leases.InheritNothing();
            foreach (var (dean, share) in step.Shares)
                _deans.GetValueOrDefault(dean)?.Send(share);
            foreach (var connection in notice.Equals(_notice) ? [] : _deans.Values.AsEnumerable())
                connection.Send(notice);
            _notice = notice;
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var connection in _deans.Values)
                connection.Close();
        }
    }

    private void Receive(NodeId dean, DeanConnection connection, DeanReport report)
    {
        lock (_gate)
        {
            if (_deans.GetValueOrDefault(dean) != connection)
                return;
            var isFirst = !connection.HasReported;
            connection.HasReported = true;
            if (isFirst)
                connection.Send(_notice);
            _news[dean] = new DeanNews(report, isFirst || _news.GetValueOrDefault(dean).IsFirst, IsGone: false);

            // A paused node still sees itself lead when it goes on; the leader's lease tells the truth.
            var now = node.Clock.Now();
            var ids = leases.Grant(
                dean,
                report,
                _snapshot.Situation.Book.Nodes.GetValueOrDefault(dean),
                now < node.View.FencedUntil,
                now
            );
            if (ids.Count > 0)
                connection.Send(new LeaseGrant { SentTicks = report.SentTicks, Ids = { ids } });
        }
        planner.Set();
    }

    private void Receive(NodeId dean, DeanConnection connection, NodeLoad load)
    {
        lock (_gate)
        {
            if (_deans.GetValueOrDefault(dean) == connection)
                _loads[dean] = load;
        }
        // The planning loop takes the others at its next look.
        if (load.Urgent.Count > 0)
            planner.Set();
    }

    private void Drop(NodeId dean)
    {
        if (!_deans.Remove(dean, out var connection))
            return;
        connection.Close();
        _loads[dean] = null;
        _news[dean] = _news.GetValueOrDefault(dean) with { IsGone = true };
        planner.Set();
    }
}
