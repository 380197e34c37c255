using Crux.Contracts.Files;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Transfers;
using Crux.Services;

namespace Crux.Pastiche.Audit;

/// <summary>On the leader, compares the files that group info names with the table of holders. It does so only when it is asked.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FileAudit(
    FileRetention retention,
    HolderTable table,
    HolderLookup lookup,
    FileNetwork network,
    CopyPromise promise
)
{
    /// <summary>Files that an answer names. The others are only counted.</summary>
    private const int MaxNamed = 20;

    /// <summary>One reading of group info serves all who ask within this time.</summary>
    private static readonly TimeSpan OwnersKept = TimeSpan.FromSeconds(3);

    /// <summary>The time in which a node reports its files, beyond its turn. It covers a few failed attempts.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private (Task<ILookup<Checksum, string>> Reading, long StartedAt)? _owners;
    private CancellationToken _stopping;

    /// <summary>The timestamp at which every live node will have reported to this leader.</summary>
    private long _reportedAt = long.MaxValue;

    /// <summary>Whether every live node has had the time to report its files to this leader.</summary>
    public bool HaveAllReported => network.Time.GetTimestamp() >= Volatile.Read(ref _reportedAt);

    /// <summary>Notes when this node begins to lead, and when nodes arrive.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var live = 0;
        _stopping = stopping;
        await foreach (var view in network.View.WatchAsync(stopping))
        {
            var before = live;
            live =
                view.Leader == view.Self
                    ? view.Size - view.UnnamedUnreachable - view.Members.Count(it => it.Status != MemberStatus.Alive)
                    : 0;
            var wait = ReportTime + (before == 0 ? 2 * Stagger.SpreadOf(view) : Stagger.FirstPerMember * view.Size);
            var due = network.Time.GetTimestamp() + (long)(wait.TotalSeconds * network.Time.TimestampFrequency);
            if (live == 0 || live > before)
                Volatile.Write(
                    ref _reportedAt,
                    live == 0 ? long.MaxValue
                        : before == 0 ? due
                        : Math.Max(due, _reportedAt)
                );
        }
    }

    /// <exception cref="Grpc.Core.RpcException">Group info is unavailable.</exception>
    public async Task<AuditReply> AnswerAsync(CancellationToken cancellationToken)
    {
        var owners = await ReadOwnersAsync().WaitAsync(cancellationToken);
        var view = network.View.Current;
        var haveAllReported = HaveAllReported;
        var copies = table.CountCopies(owners.Select(file => file.Key), node => FileNetwork.IsLive(view, node));
        var missing = copies.Where(file => file.Value == 0).Select(file => file.Key).ToList();
        // The table lags. In a small flock the members themselves can say at once what they hold.
        if (missing.Count > 0 && await lookup.AskAllAsync(missing, AnswerLimit, cancellationToken) is { } held)
        {
            missing.RemoveAll(held.Contains);
            haveAllReported = true;
        }

        // With enough nodes the repairs make the copies, and warn if they can't.
        var promised = promise.Copies;
        var lacksNodes = !view.IsPartial && FileNetwork.LiveMembers(view).Count() < promised;
        var scarce = lacksNodes
            ? copies.Where(file => file.Value > 0 && file.Value < promised).Select(file => file.Key).ToList()
            : [];
        return new AuditReply
        {
            Lost = Describe(haveAllReported ? missing : [], owners),
            Scarce = Describe(scarce, owners),
            Unreported = haveAllReported ? 0 : missing.Count,
        };
    }

    private static AuditedFiles Describe(List<Checksum> files, ILookup<Checksum, string> owners)
    {
        var names = files.SelectMany(sum => owners[sum]).Distinct().ToList();
        return new() { Count = names.Count, Owners = { names.Order(StringComparer.Ordinal).Take(MaxNamed) } };
    }

    // The reading goes on when its caller gives up, so that the next caller gets an answer even from a slow store.
    private Task<ILookup<Checksum, string>> ReadOwnersAsync()
    {
        lock (_gate)
        {
            if (
                _owners is not var (reading, startedAt)
                || (reading.IsCompleted && network.Time.GetElapsedTime(startedAt) > OwnersKept)
            )
                _owners = (
                    Task.Run(() => retention.ReadOwnersAsync(_stopping), CancellationToken.None),
                    network.Time.GetTimestamp()
                );
            return _owners.Value.Reading;
        }
    }
}
