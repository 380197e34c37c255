using System.Security.Cryptography;
using Crux.Node.Systems;
using Crux.Store.Keepers;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Discovery;

/// <summary>Proposes the birth record while this node leads a sealed flock that seems to have no store.</summary>
/// <remarks>
/// The flock's voters are the acceptors. They can change over time, so other members are asked too: one that knows a record, accepted
/// or chosen, passes it on, and one that suspects a store stops the birth.
/// </remarks>
internal sealed class BirthDriver(NodeContext context, InfoSession session, InfoReporter reporter)
{
    private const int MaxAsked = 24;

    /// <summary>For this long every asked node must answer. After that a majority of the voters is enough.</summary>
    private static readonly TimeSpan UnanimityTime = TimeSpan.FromSeconds(10);

    private long _round;
    private Instant? _firstTry;

    /// <summary>The node that stopped the last attempt because it suspects an earlier store; null if none did.</summary>
    public string? VetoedBy { get; private set; }

    public async Task TryAsync(CancellationToken cancellationToken)
    {
        var view = context.View.Current;
        if (!Leads(view) || !view.IsSettled || view.Voters.IsEmpty)
        {
            _firstTry = null;
            return;
        }
        _firstTry ??= context.Clock.Now();
        var alive = view.Members.Where(member => member.Status == MemberStatus.Alive).ToList();
        var asked = alive
            .Where(member => member.Id == view.Self || view.Voters.Contains(member.Id))
            .Concat(KeeperChoice.Spread([], alive))
            .Distinct()
            .Take(MaxAsked)
            .ToList();
        // A random proposer id keeps ballots unique when this node restarts and counts rounds from the start.
        var proposal = new Proposal
        {
            Flock = session.Peers.Flock,
            Ballot = new Ballot { Round = ++_round, Proposer = (ulong)Random.Shared.NextInt64() },
        };
        var (promises, silent) = await AskAllAsync(asked, proposal, cancellationToken);
        VetoedBy = asked.Find(member => promises.GetValueOrDefault(member.Id)?.Veto == true)?.Name;
        if (
            !BirthRules.IsGranted(promises, view.Voters)
            || (silent > 0 && context.Clock.Now() - _firstTry.Value < UnanimityTime)
        )
            return;
        var willing = asked.FindAll(member => promises.GetValueOrDefault(member.Id)?.Granted == true);
        var birth = BirthRules.Inherited(promises.Values) ?? await DraftAsync(willing, cancellationToken);
        if (birth is null || !Leads(context.View.Current) || !context.View.Current.Voters.SequenceEqual(view.Voters))
            return;
        var (accepts, _) = await AskAllAsync(willing, new Proposal(proposal) { Value = birth }, cancellationToken);
        if (!BirthRules.IsGranted(accepts, view.Voters))
            return;
        session.Learn(new Location { Birth = birth });
        var names = string.Join(", ", birth.Roster.Keepers.Select(keeper => keeper.Name));
        reporter.Created(names);
        await Task.WhenAll(
            willing
                .Where(member => member.Id != view.Self)
                .Select(member => session.Locator.ExchangeAsync(member, cancellationToken))
        );
    }

    private bool Leads(GroupSnapshot view) =>
        view.Leader == view.Self && context.View.FencedUntil > context.Clock.Now();

    private async Task<(Dictionary<NodeId, Agreement> Answers, int Silent)> AskAllAsync(
        List<Member> members,
        Proposal proposal,
        CancellationToken cancellationToken
    )
    {
        var replies = await Task.WhenAll(
            members.Select(async member =>
            {
                try
                {
                    return (
                        member.Id,
                        Answer: member.Id == context.Facts.Id
                            ? await session.AgreeAsync(proposal, cancellationToken)
                            : await session.Peers.CallAsync(
                                member,
                                (client, call) => client.AgreeAsync(proposal, call),
                                InfoPeers.CallLimit,
                                cancellationToken
                            )
                    );
                }
                catch (RpcException)
                {
                    return (member.Id, Answer: default(Agreement));
                }
            })
        );
        var answers = replies
            .Where(reply => reply.Answer is not null)
            .ToDictionary(reply => reply.Id, reply => reply.Answer!);
        foreach (var state in answers.Values.Select(answer => answer.State).OfType<BirthState>())
        {
            _round = Math.Max(_round, state.Promised?.Round ?? 0);
            session.Learn(new Location { Birth = state.Chosen, Roster = state.Roster });
        }
        return (answers, members.Count - answers.Count);
    }

    private async Task<Birth?> DraftAsync(List<Member> willing, CancellationToken cancellationToken)
    {
        try
        {
            var keepers = await Task.WhenAll(
                KeeperChoice
                    .Spread([], willing)
                    .Take(KeeperChoice.CountFor(willing.Count))
                    .Select(member =>
                        member.Id == context.Facts.Id
                            ? session.EnlistAsync(cancellationToken)
                            : session.Peers.EnlistAsync(member, cancellationToken)
                    )
            );
            return new Birth
            {
                Store = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(Id128.SizeBytes)),
                Roster = new Roster { Keepers = { keepers } },
            };
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
