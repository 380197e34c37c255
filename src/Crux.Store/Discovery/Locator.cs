using Crux.Services;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Discovery;

/// <summary>Finds the birth record, the keepers and their leader by asking other nodes.</summary>
internal sealed class Locator(InfoSession session)
{
    /// <summary>In a large flock only one of so many searches asks others than the flock's leader.</summary>
    private const int TurnsPerRound = 4;

    private volatile Keeper? _hint;
    private int _turn,
        _probes;

    /// <summary>So that the nodes don't all ask the same keeper first.</summary>
    private readonly int _offset = Random.Shared.Next(ushort.MaxValue);

    /// <summary>The leader as far as this node knows.</summary>
    public Keeper? Leader => session.Keeper.View.Leader ?? _hint;

    public void Suggest(Keeper? leader) => _hint = leader;

    /// <summary>Asks one keeper, and then one other node, until one of them names a leader. Each call asks others than the last.</summary>
    public async Task SearchAsync(CancellationToken cancellationToken)
    {
        var (view, turn) = (session.Peers.View, Interlocked.Increment(ref _turn) & int.MaxValue);
        bool IsOther(Member? member) => member is { Status: MemberStatus.Alive } && member.Id != view.Self;
        Member? Pick(IEnumerable<Member?> members) =>
            members.Where(IsOther).ToList() is { Count: > 0 } all ? all[((turn / 2) + _offset) % all.Count] : null;

        var keeper = Pick((session.Births.Roster?.Keepers ?? []).Select(session.Peers.Find));
        // The flock's voters keep their roster fresh. Any member may be the last one that has the birth record.
        var other =
            turn % 2 == 1
                ? Pick([view.Leader is { } leader ? view.Find(leader) : null]) ?? Pick(view.Voters.Select(view.Find))
                : Pick(view.Members);
        // In a large flock thousands may search at once. The flock's leader knows, and asking it costs no handshake.
        var isCrowd =
            view.IsPartial && !Stagger.IsCentral(view) && session.Keeper.View.Replica == 0 && turn % TurnsPerRound != 0;
        Member?[] order =
            isCrowd && view.Leader is { } id && view.Find(id) is var known && IsOther(known)
                ? [known]
                : [keeper, other];
        foreach (var member in order.OfType<Member>().Distinct())
        {
            if (await ExchangeAsync(member, cancellationToken))
                return;
        }
    }

    /// <summary>Starts an election early if this keeper's leader takes no connections, as after a crash of its process.</summary>
    public async Task ProbeLeaderAsync()
    {
        if (
            session.Keeper.View.Leader is not { } leader
            || session.Peers.Find(leader) is not { } member
            || member.Id == session.Peers.View.Self
            || Interlocked.Exchange(ref _probes, 1) == 1
        )
            return;
        try
        {
            await session.Peers.LocateAsync(member, CancellationToken.None);
        }
        catch (RpcException problem)
        {
            session.Keeper.Post(
                (replica, now) =>
                {
                    if (InfoPeers.IsUnconnected(problem) && replica.Raft.Leader == leader.Replica)
                        replica.Raft.SuspectLeader(now);
                }
            );
        }
        finally
        {
            Volatile.Write(ref _probes, 0);
        }
    }

    /// <summary>Exchanges locations with a node, and returns whether it named a leader.</summary>
    public async Task<bool> ExchangeAsync(Member member, CancellationToken cancellationToken)
    {
        try
        {
            var location = await session.Peers.LocateAsync(member, cancellationToken);
            session.Learn(location);
            if (location.Leader is null || location.Birth?.Store != session.Births.Birth?.Store)
                return false;
            _hint = location.Leader;
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
