using System.Diagnostics.Metrics;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Events;
using Crux.Services.Operator;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Flock;

/// <summary>Tells people about the flock: its log lines (event ids 1100 to 1199) and its instruments, meter <c>Crux.Flock</c>.</summary>
internal sealed partial class FlockReporter : IDisposable
{
    /// <summary>The log category and the meter.</summary>
    public const string Name = "Crux.Flock";

    /// <summary>Reports of replays that are no warning, after each goodbye: its copies are reported some moments before or after it is.</summary>
    private const int HarmlessReplays = 2;

    private readonly ILogger _logger;
    private readonly Meter _meter;
    private readonly Counter<long> _leaderChanges;
    private readonly Counter<long> _viewChanges;
    private bool _hasKeys;
    private long _replaysSinceGoodbye;

    public FlockReporter(ILoggerFactory loggers, string node, IConfab confab, FlockCounters counters, Func<GroupSnapshot> current)
    {
        _logger = loggers.CreateLogger(Name);
        // One meter per node, since a process may hold many; the tag tells them apart.
        _meter = new Meter(new MeterOptions(Name) { Tags = [new("crux.node", node)] });
        _leaderChanges = _meter.CreateCounter<long>("crux.flock.leader_changes", "{change}", "Changes of leader that this node saw.");
        _viewChanges = _meter.CreateCounter<long>("crux.flock.view_changes", "{change}", "Members that joined, left or changed, as this node saw it.");
        _meter.CreateObservableGauge("crux.flock.members", () => current().Size, "{node}", "Members in this node's view.");
        _meter.CreateObservableCounter("crux.flock.datagrams", () => Datagrams(confab.Counters), "{datagram}", "Datagrams by fate.");
        _meter.CreateObservableCounter("crux.flock.bytes", () => Bytes(confab.Counters), "By", "Datagram payload by direction.");
        _meter.CreateObservableCounter("crux.flock.rejected", () => Rejected(counters), "{datagram}", "Datagrams that could not be used, by reason.");
    }

    public void Report(FlockEvent news)
    {
        _hasKeys |= news is KeysInUse;
        if (news is MemberLeft { Why: Departure.Left })
            _replaysSinceGoodbye = 0;
        else if (news is DatagramRejected { Reason: RejectReason.Replay })
            _replaysSinceGoodbye++;
        switch (news)
        {
            case MemberJoined joined:
                _viewChanges.Add(1);
                LogMemberJoined(joined.Member.Name, joined.Member.Id, joined.Member.Address);
                break;
            case MemberLeft left:
                _viewChanges.Add(1);
                LogMemberLeft(left.Member.Name, left.Member.Id, left.Member.Address, left.Why);
                break;
            case MemberChanged changed:
                _viewChanges.Add(1);
                LogMemberChanged(changed.Is.Name, changed.Is.Id, changed.Is.Status, changed.Is.Incarnation, changed.Is.Address);
                break;
            case LeaderChanged:
                _leaderChanges.Add(1);
                break;
            case ViewSettled settled:
                LogViewSettled(settled.Members, settled.After.TotalSeconds);
                break;
            case ViewUnsettled or MemberDoubted:
                LogDetail(news.Text);
                break;
            // Every newcomer speaks, and is spoken to, before it has the flock's keys, and before all have heard of it.
            case DatagramRejected { Reason: RejectReason.WrongTier or RejectReason.Stranger }:
            case DatagramRejected { Reason: RejectReason.UnknownKey } when !_hasKeys:
            // Who stops sends the same goodbye three times.
            case DatagramRejected { Reason: RejectReason.Replay } when _replaysSinceGoodbye <= HarmlessReplays:
            case KeysInUse or OrderTaken or FlockSealed:
                var text = TextOf(news);
                LogNews(text);
                break;
            case CloneSeen clone:
                LogCloneSeen(clone.Id, clone.Name, clone.Kept, clone.Aside);
                break;
            case PutAside aside:
                LogPutAside(aside.Id, aside.Kept);
                break;
            default:
                LogAlarm(TextOf(news));
                break;
        }
    }

    /// <summary>Tells who leads. By the snapshots, for no event says that a provisional leader was elected, or that an elected one is so no more.</summary>
    public void Report(GroupSnapshot before, GroupSnapshot now)
    {
        if ((before.Leader, before.Grade) == (now.Leader, now.Grade))
            return;
        if (now.Leader is not { } leader)
            LogLeaderLost(before.Leader);
        else if (now.Grade == LeaderGrade.Fenced)
            LogLeaderElected(leader, now.Token.Term);
        else
            LogLeaderProvisional(leader);
    }

    public void Report(SendRefusal refusal) => LogNotSent(refusal.Finding.What, refusal.Finding.Remedy);

    /// <summary>Tells where this node looks: a contact that was mistyped is found in this line or not at all.</summary>
    public void Started(NodeId node, NetAddress address, IReadOnlyList<AddressRange> ranges, IReadOnlyList<NetAddress> contacts)
    {
        if (contacts.Count == 0)
            LogStarted(node, address, ranges);
        else
            LogStartedWithContacts(node, address, ranges, contacts, contacts.Count);
    }

    [LoggerMessage(EventId = 1100, Level = LogLevel.Information, Message = "Node {Node} looks for its flock from {Address}, among {Neighbourhood}.")]
    private partial void LogStarted(NodeId node, NetAddress address, IReadOnlyList<AddressRange> neighbourhood);

    [LoggerMessage(EventId = 1113, Level = LogLevel.Information, Message = "Node {Node} looks for its flock from {Address}, among {Neighbourhood} and at {Count} contacts: {Contacts}.")]
    private partial void LogStartedWithContacts(NodeId node, NetAddress address, IReadOnlyList<AddressRange> neighbourhood, IReadOnlyList<NetAddress> contacts, int count);

    [LoggerMessage(EventId = 1101, Level = LogLevel.Information, Message = "Node {Node} said goodbye and closed its sockets.")]
    public partial void LogStopped(NodeId node);

    [LoggerMessage(EventId = 1102, Level = LogLevel.Warning, Message = "Node {Node} closed its sockets without a goodbye.")]
    public partial void LogAborted(NodeId node);

    [LoggerMessage(EventId = 1103, Level = LogLevel.Critical, Message = "The flock of node {Node} is broken and stops. This is a defect of Crux: please report it with this message.")]
    public partial void LogBroken(Exception error, NodeId node);

    [LoggerMessage(EventId = 1104, Level = LogLevel.Information, Message = "{Name} ({Node}) joined at {Address}.")]
    private partial void LogMemberJoined(string name, NodeId node, NetAddress address);

    [LoggerMessage(EventId = 1105, Level = LogLevel.Information, Message = "{Name} ({Node}) at {Address} is gone: {Why}.")]
    private partial void LogMemberLeft(string name, NodeId node, NetAddress address, Departure why);

    [LoggerMessage(EventId = 1106, Level = LogLevel.Information, Message = "{Name} ({Node}) is now {Status}, incarnation {Incarnation}, at {Address}.")]
    private partial void LogMemberChanged(string name, NodeId node, MemberStatus status, uint incarnation, NetAddress address);

    [LoggerMessage(EventId = 1107, Level = LogLevel.Information, Message = "The leader is now {Leader}, elected in term {Term}.")]
    private partial void LogLeaderElected(NodeId leader, ulong term);

    [LoggerMessage(EventId = 1116, Level = LogLevel.Information, Message = "The leader is {Leader}, provisionally: no voters have elected it, and it has no registry.")]
    private partial void LogLeaderProvisional(NodeId leader);

    [LoggerMessage(EventId = 1115, Level = LogLevel.Information, Message = "There is no leader now; it was {Former}.")]
    private partial void LogLeaderLost(NodeId? former);

    [LoggerMessage(EventId = 1108, Level = LogLevel.Information, Message = "The view settled with {Members} members, {Seconds:0.0} s after this node's start.")]
    private partial void LogViewSettled(int members, double seconds);

    [LoggerMessage(EventId = 1109, Level = LogLevel.Debug, Message = "{Detail}")]
    private partial void LogDetail(string detail);

    [LoggerMessage(EventId = 1110, Level = LogLevel.Warning, Message = "{Alarm}")]
    private partial void LogAlarm(string alarm);

    [LoggerMessage(EventId = 1111, Level = LogLevel.Error, Message = "Node id {Node} ({Name}) is alive at {Kept} and at {Aside}: a disk was copied. {Kept} stays, {Aside} is put aside. Run 'crux node new-identity' there and restart fulcrum.")]
    private partial void LogCloneSeen(NodeId node, string name, NetAddress kept, NetAddress aside);

    [LoggerMessage(EventId = 1112, Level = LogLevel.Critical, Message = "This node has the identity ({Node}) of the one at {Kept}, which was started first: its disk was copied, and it is put aside. Run 'crux node new-identity' here and restart fulcrum.")]
    private partial void LogPutAside(NodeId node, NetAddress kept);

    [LoggerMessage(EventId = 1114, Level = LogLevel.Information, Message = "{News}")]
    private partial void LogNews(string news);

    [LoggerMessage(EventId = 1120, Level = LogLevel.Error, Message = "{Problem} This node takes no part in what depends on it; the next try comes in {Seconds:0.#} s.")]
    public partial void LogNotWritten(string problem, double seconds);

    [LoggerMessage(EventId = 1121, Level = LogLevel.Warning, Message = "Writing {Path} took {Seconds:0.0} s. Where voters need more than 1.8 s for that, no leader is elected: give --state a disk that is less busy.")]
    public partial void LogSlowVote(string path, double seconds);

    [LoggerMessage(EventId = 1122, Level = LogLevel.Information, Message = "The flock's thread keeps the priority that it has: one was chosen for this process, or it may have no higher one (LimitNICE=-10 in the unit, 'ulimit -e 30'). Where all cores are busy it waits its turn.")]
    public partial void LogNoPrecedence();

    [LoggerMessage(EventId = 1123, Level = LogLevel.Warning, Message = "{What} {Remedy}")]
    private partial void LogNotSent(string what, string remedy);

    [LoggerMessage(EventId = 1124, Level = LogLevel.Error, Message = "{Problem} This node takes no part in what depends on it, until the disk answers.")]
    public partial void LogDiskHangs(string problem);

    public void Dispose() => _meter.Dispose();

    private static string TextOf(FlockEvent news) => news is DatagramRejected unread
        ? $"{unread.Count} {(unread.Count == 1 ? "datagram" : "datagrams")} could not be read, the last one from {unread.From}: {UnreadReasons.Explain(unread.Reason)}."
        : news.Text;

    private static Measurement<long>[] Datagrams(ConfabCounters counters) =>
    [
        new(counters.DatagramsSent, new KeyValuePair<string, object?>("crux.fate", "sent")),
        new(counters.DatagramsReceived, new KeyValuePair<string, object?>("crux.fate", "received")),
        new(counters.DroppedInbound, new KeyValuePair<string, object?>("crux.fate", "dropped_inbound")),
        new(counters.DroppedOutbound, new KeyValuePair<string, object?>("crux.fate", "dropped_outbound")),
    ];

    private static Measurement<long>[] Bytes(ConfabCounters counters) =>
    [
        new(counters.BytesSent, new KeyValuePair<string, object?>("crux.direction", "out")),
        new(counters.BytesReceived, new KeyValuePair<string, object?>("crux.direction", "in")),
    ];

    private static IEnumerable<Measurement<long>> Rejected(FlockCounters counters) =>
        Enum.GetValues<RejectReason>().Select(reason =>
            new Measurement<long>(counters.Rejected(reason), new KeyValuePair<string, object?>("crux.reason", reason.ToString())));
}
