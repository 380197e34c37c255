using Crux.Machines.Flock.Events;

namespace Crux.Node.Flock;

/// <summary>Who has left the view, and why, for as long as nobody has joined at its address: the doctor is asked about just those.</summary>
/// <remarks>Written by one thread at a time, read by any.</remarks>
internal sealed class Departures
{
    /// <summary>Addresses remembered; the one that was left longest ago is forgotten first.</summary>
    public const int MaxKept = 1_024;

    /// <summary>One for each address, the last to leave last.</summary>
    public IReadOnlyList<MemberLeft> All { get; private set; } = [];

    public void Note(FlockEvent news)
    {
        // Who was replaced has a successor there, whose joining may have been told first.
        if (news is MemberLeft { Why: not Departure.Replaced } left)
            All = [.. Without(left.Member.Address).TakeLast(MaxKept - 1), left];
        else if (news is MemberJoined joined)
            All = [.. Without(joined.Member.Address)];
    }

    private IEnumerable<MemberLeft> Without(NetAddress address) => All.Where(left => left.Member.Address != address);
}
