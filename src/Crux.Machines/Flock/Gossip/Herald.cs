using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>
/// Tells each member of a small flock that is in service of a newcomer which this node has let in: record and blob in one datagram, again
/// until that member has heard. A rumour takes twelve datagrams from each to be as sure, and leaves each to ask for the blob (ADR 0066).
/// </summary>
/// <remarks>Nothing depends on it: whom it misses hears the rumour, or finds that views differ.</remarks>
internal sealed class Herald(FlockState state, Mail mail, Census census, BlobFetch blobs)
{
    /// <summary>Time after which those who have not answered are told again.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(60);

    /// <summary>How often a member is told at most: at 30 % loss that leaves out one in 15,000.</summary>
    public const int Rounds = 8;

    /// <summary>Newcomers told of at once, and a second. Where more come, a rumour takes them along together.</summary>
    public const int Burst = 4;

    /// <inheritdoc cref="Burst"/>
    public const double PerSecond = 2;

    private readonly TokenBucket _ration = new(Burst, PerSecond);
    private readonly List<Tiding> _tidings = [];

    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>Asks whoever is at an address to introduce itself.</summary>
    public Action<NetAddress>? Hello { get; set; }

    /// <summary>A boot that was not in the view has introduced itself.</summary>
    public void Announce(MemberRecord newcomer, NodeBlob blob)
    {
        if (newcomer.Status != RecordStatus.Alive || !blobs.IsSmallAndInService || _tidings.Count == Burst || !_ration.TryTake(state.Now))
            return;
        // The newcomer too: what it can't read makes it ask for the key, and sooner than the exchange of notices would.
        _tidings.Add(new Tiding(newcomer, blob, [.. state.View.Reachable.Where(member => !state.IsMe(member))]) { Due = state.Now });
        Due = state.Now;
    }

    public void Tick()
    {
        if (state.Now < Due)
            return;
        _tidings.RemoveAll(tiding => tiding.Unaware.Count == 0 || tiding.Rounds == Rounds || !Holds(tiding.Newcomer));
        Due = Instant.Never;
        foreach (var tiding in _tidings)
        {
            if (state.Now >= tiding.Due)
                Tell(tiding);
            Due = Instant.Min(Due, tiding.Due);
        }
    }

    /// <summary>The record counts as gossip's does, and the blob as one that was asked for.</summary>
    public bool OnArrival(MemberRecord sender, ref WireReader reader)
    {
        var newcomer = RecordCodec.ReadLone(ref reader);
        if (reader.Failed || newcomer.Status != RecordStatus.Alive)
            return false;
        census.LearnAnnounced(newcomer, sender.Address);
        if (!blobs.Learn(reader.Take(reader.Left)))
            return false;
        // It was started again, and a third's word against the boot before waits a second. Its own does not; each round of the herald's is a try.
        if (state.View.IsLive(newcomer.Address) && !Holds(newcomer))
        {
            Hello?.Invoke(newcomer.Address);
            return true;
        }
        var message = mail.Write(MessageKind.ArrivalHeard);
        message.UInt64(newcomer.Salt);
        mail.Send(sender, message);
        return true;
    }

    public bool OnHeard(MemberRecord sender, ref WireReader reader)
    {
        var salt = reader.UInt64();
        if (reader.Failed || !reader.AtEnd)
            return false;
        _tidings.Find(tiding => tiding.Newcomer.Salt == salt)?.Unaware.RemoveAll(member => member.Address == sender.Address);
        return true;
    }

    private void Tell(Tiding tiding)
    {
        (tiding.Rounds, tiding.Due) = (tiding.Rounds + 1, state.Now + state.Pace.AtLeastTwoTurns(Period));
        var message = mail.Write(MessageKind.Arrival);
        RecordCodec.WriteLone(ref message, tiding.Newcomer);
        message.Bytes(tiding.Blob.Raw);
        foreach (var member in tiding.Unaware)
            mail.Send(member, message);
    }

    private bool Holds(MemberRecord boot) => state.View.TryGetLive(boot.Address, out var held) && held.IsSameBoot(boot);

    private sealed record Tiding(MemberRecord Newcomer, NodeBlob Blob, List<MemberRecord> Unaware)
    {
        public int Rounds { get; set; }

        public Instant Due { get; set; }
    }
}
