using Crux.Protos;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using ShutOutNode = Crux.Machines.Flock.Keys.ShutOutNode;

namespace Crux.Services.Operator;

/// <summary>What a node knows of its flock, as messages and warnings.</summary>
internal static class StandingShape
{
    /// <summary>Sources of unread datagrams that a status names; the table holds more.</summary>
    public const int MaxUnread = 16;

    private const string Revoked = "Revoked";
    private const string Denied = "Denied";

    public static GetSealingReply Sealing(FlockStanding standing, GroupSnapshot view)
    {
        var reply = new GetSealingReply
        {
            Uuid = Bytes(standing.Sealing.Uuid),
            Holders = (uint)standing.Sealing.Holders,
            Members = (uint)view.Size,
            WaitsFor = standing.Sealing.WaitsFor,
            AbsorbedInto = Bytes(standing.Sealing.AbsorbedInto),
            Orders = (uint)standing.Orders,
        };
        reply.Foreigners.Add(standing.ForeignersIn(view).Select(foreigner => new ForeignFlockInfo
        {
            Bloc = foreigner.Bloc,
            Flock = foreigner.Flock,
            Uuid = Bytes(foreigner.Uuid),
            Address = foreigner.At.ToString(),
        }));
        return reply;
    }

    /// <param name="whoWasShutOut">The node that was at an address, where it was shut out.</param>
    public static void Fill(GetStatusReply reply, FlockStanding standing, GroupSnapshot view, Func<NetAddress, ShutOutNode?> whoWasShutOut)
    {
        reply.LeaderFenced = view.Grade == LeaderGrade.Fenced;
        // Of a lineage that the view has left, or not come to yet, nothing is told.
        if (reply.LeaderFenced && standing.Election is { } election && election.Lineage.High == view.Token.Lineage)
        {
            reply.Voters.Add(election.Voters.Select(voter => view.Find(voter.Id)?.Name ?? voter.Name).Order(StringComparer.Ordinal));
            reply.VoterDetails.Add(Voters(standing));
            reply.VotersWanted = (uint)election.VotersWanted;
            if (view.Leader == view.Self)
                reply.LeaseLeft = Duration.FromTimeSpan(TimeSpan.FromTicks(Math.Max(0, (election.LeaseUntil - standing.ReadAt).Ticks)));
        }
        reply.SealedAs = Bytes(standing.Sealing.Uuid);
        reply.Unread.Add(standing.Unread.Take(MaxUnread).Select(source => new UnreadSourceInfo
        {
            Address = source.From.ToString(),
            Count = (ulong)source.Count,
            // Whatever the bytes look like: that is why they are not used.
            Why = whoWasShutOut(source.From) is { } node ? (node.IsRevoked ? Revoked : Denied) : source.Why.ToString(),
            Ago = Duration.FromTimeSpan(standing.ReadAt - source.LastAt),
        }));
    }

    public static IEnumerable<string> Warnings(FlockStanding standing, GroupSnapshot view)
    {
        foreach (var clone in standing.RecentClones)
            yield return $"{clone.Text} See 'crux doctor'.";
        if (Slowness.Of(standing) is { } slow)
            yield return $"{slow.What} See 'crux doctor'.";
        if (standing.NotSent is { } refusal)
            yield return $"{refusal.Finding.What} See 'crux doctor'.";
        foreach (var problem in standing.NotWritten)
            yield return $"{problem} See 'crux doctor'.";
        foreach (var disowned in FormerOperator.Of(standing.Disowned))
            yield return $"{disowned.What} See 'crux doctor'.";
        foreach (var foreigner in standing.ForeignersIn(view))
            yield return $"Another flock with the same secret was seen at {foreigner.At}: {foreigner.Bloc}/{foreigner.Flock}{(foreigner.Uuid == 0 ? "" : $", sealed as {foreigner.Uuid}")}. See 'crux doctor'.";
        if (standing.Sealing.WaitsFor.Length > 0)
            yield return $"An order to seal this flock is pending: {standing.Sealing.WaitsFor}. See 'crux flock show'.";
        if (standing.Sealing.AbsorbedInto != 0)
            yield return $"This flock of {view.Size} is waiting to be absorbed into {standing.Sealing.AbsorbedInto}, but has not reached it. See 'crux flock show'.";
    }

    public static IEnumerable<VoterInfo> Voters(FlockStanding standing) => standing.Election is not { } election ? [] : election.Voters.Select(voter => new VoterInfo
    {
        NodeId = ByteString.CopyFrom(voter.Id.ToArray()),
        Name = voter.Name,
        Address = voter.Address.ToString(),
        Presence = voter.Presence switch
        {
            Machines.Flock.Election.VoterPresence.Here => VoterPresence.Here,
            Machines.Flock.Election.VoterPresence.Unreachable => VoterPresence.Unreachable,
            Machines.Flock.Election.VoterPresence.Revoked => VoterPresence.Revoked,
            _ => VoterPresence.Gone,
        },
    });

    public static DoctorFinding Of(Finding finding) => new() { Code = finding.Code, Trouble = finding.IsTrouble, What = finding.What, Remedy = finding.Remedy };

    public static string Word(ProbeOutcome outcome) => outcome.ToString().ToLowerInvariant();

    public static ByteString Bytes(Id128 uuid) => uuid == 0 ? ByteString.Empty : ByteString.CopyFrom(Convert.FromHexString(uuid.ToString()));
}
