using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Pastiche.Holders;

/// <summary>The flock as pastiche needs it: the members, and a client for each.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FileNetwork(NodeContext context)
{
    /// <summary>How long to wait for the keys of members that a large flock's view does not name yet.</summary>
    private static readonly TimeSpan SeekLimit = TimeSpan.FromSeconds(3);

    public IGroupView View => context.View;

    public TimeProvider Time => context.Clock.Time;

    public NodeId SelfId => context.Facts.Id;

    public Holder Self =>
        HolderOf(
            View.Current.Find(SelfId)
                ?? new Member
                {
                    Id = SelfId,
                    Name = context.Facts.Name,
                    Address = context.Facts.Address,
                    Incarnation = 0,
                    Rack = context.Facts.Rack,
                }
        );

    public static Holder HolderOf(Member member) =>
        new()
        {
            NodeId = member.Id.ToString(),
            Name = member.Name,
            Address = member.Address.ToString(),
            Rack = member.Rack,
        };

    /// <summary>Whether a node's copies count: it is reachable, as far as <paramref name="view"/> knows.</summary>
    public static bool IsLive(GroupSnapshot view, NodeId node) =>
        view.Find(node) is { Status: MemberStatus.Alive } || view.MayBeUnnamed(node);

    public static IEnumerable<Member> LiveMembers(GroupSnapshot view) =>
        view.Members.Where(member => member.Status == MemberStatus.Alive);

    public FilePeer.FilePeerClient Connect(Member member) => new(context.Peers.Connect(member));

    public DateTime DeadlineIn(TimeSpan span) => Time.GetUtcNow().UtcDateTime + span;

    /// <summary>Makes one call; null if the node is unreachable, refuses or takes longer than <paramref name="limit"/>.</summary>
    /// <param name="refused">Gets the reason if the node gave one.</param>
    public async Task<T?> TryCallAsync<T>(
        Holder node,
        TimeSpan limit,
        Func<FilePeer.FilePeerClient, CallOptions, AsyncUnaryCall<T>> start,
        CancellationToken cancellationToken,
        Action<string>? refused = null
    )
        where T : class
    {
        try
        {
            if (await ResolveAsync(node, cancellationToken) is not { } member)
                return null;
            using var call = start(
                Connect(member),
                new CallOptions(deadline: DeadlineIn(limit), cancellationToken: cancellationToken)
            );
            return await call;
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (PasticheFault.IsAnswer(problem))
                refused?.Invoke(PasticheFault.Explain(problem));
            return null;
        }
    }

    /// <summary>The reachable member that a holder names; null if there is none.</summary>
    public async Task<Member?> ResolveAsync(Holder holder, CancellationToken cancellationToken)
    {
        if (!NodeId.TryParse(holder.NodeId, out var id))
            return null;
        if (View.Current.MayBeUnnamed(id) && NetAddress.TryParse(holder.Address, out var address))
        {
            context.Peers.Seek([address], everybody: false);
            await WaitAsync(view => !view.MayBeUnnamed(id), SeekLimit, cancellationToken);
        }
        return View.Current.Find(id) is { Status: MemberStatus.Alive } member ? member : null;
    }

    /// <summary>Waits until the view meets a condition, or for at most <paramref name="limit"/>.</summary>
    public async Task WaitAsync(Func<GroupSnapshot, bool> holds, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await View.WatchAsync(end.Token).AnyAsync(holds, end.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The caller looks at the view again.
        }
    }
}
