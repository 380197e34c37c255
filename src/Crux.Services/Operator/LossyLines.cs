using Crux.Machines.Flock.Detection;

namespace Crux.Services.Operator;

/// <summary>What to say where datagrams between members get lost. The flock bears much of that, and so hides it; calls by TCP do not.</summary>
internal static class LossyLines
{
    /// <summary>Loss is worth a word from this part on.</summary>
    public const double Notable = 0.1;

    /// <summary>And from so many datagrams on: of a few, one is a large part.</summary>
    public const int FewestLost = 5;

    /// <summary>So many doubts about this node within a minute are worth a word: a short outage does not make them.</summary>
    public const int ManyDoubts = 10;

    private const string WhereToLook = "cable and switch port ('ip -s link' counts errors and drops), a firewall that limits rates ('nft list ruleset'), and other traffic that fills the link";

    /// <summary>What the beats tell, of both ways, without anybody being asked.</summary>
    public static IEnumerable<string> OfBeats(FlockStanding standing, GroupSnapshot view)
    {
        if (view.Size > 1 && standing.Condition.BeatsLost >= Notable)
            yield return $"Of the recent heartbeats that members sent this node, {(int)Math.Round(100 * standing.Condition.BeatsLost)} % did not arrive.";
        // Who did not run sent none.
        if (standing.Condition.Doubted >= ManyDoubts && Slowness.Of(standing) is null)
            yield return $"Members suspected this node {standing.Condition.Doubted} times within a minute: its datagrams don't reach them, or theirs don't reach it.";
    }

    /// <summary>What the lines to several members tell of this node's own.</summary>
    public static IEnumerable<Finding> OfSelf(IReadOnlyList<LineReport> lines, FlockStanding standing, GroupSnapshot view)
    {
        var tested = lines.Where(line => line.Untested is null).ToList();
        var lossy = tested.FindAll(IsLossy);
        if (tested.Count > 1 && lossy.Count == tested.Count)
        {
            yield return new("loss", true, $"Datagrams are lost between this node and each of the {tested.Count} members that it probed. {Describe(Typical(lossy), view)}",
                $"Unless 'crux doctor' says the same on other members, the fault is in this machine's link. Look at {WhereToLook}.");
            yield break;
        }
        foreach (var line in lossy)
            yield return Lossy(line, view);
        foreach (var spared in lines.Where(line => line.Untested is not (null or Untested.NoMember)).GroupBy(line => line.Untested))
            yield return NotTested([.. spared], view);
        if (lossy.Count > 0)
            yield break;
        if (tested.Count > 0)
            yield return Sound(tested, view);
        if (string.Join(' ', OfBeats(standing, view)) is { Length: > 0 } signs)
            yield return new("beats-lost", false, signs, "After an outage this passes in a minute or two. If it persists, the loss comes in bursts or another member causes it: run 'crux doctor' again, here and on other members.");
        if (standing.Condition.Outage is { } outage)
            yield return Past(outage, standing.ReadAt, view);
    }

    /// <summary>What the line to one member tells; null where it is none.</summary>
    public static Finding? OfMember(LineReport line, GroupSnapshot view) => line.Untested switch
    {
        null => IsLossy(line) ? Lossy(line, view) : Sound([line], view),
        Untested.NoMember => null,
        _ => NotTested([line], view),
    };

    private static bool IsLossy(LineReport line) =>
        line.Arrived is { } arrived ? IsNotable(line.Probes, arrived) || IsNotable(arrived, line.Answered) : IsNotable(line.Probes, line.Answered);

    private static bool IsNotable(int sent, int arrived) => sent - arrived >= Math.Max(FewestLost, Notable * sent);

    private static LineReport Typical(List<LineReport> lines) => lines.MaxBy(line => (line.Arrived is not null, line.Answered))!;

    private static Finding Lossy(LineReport line, GroupSnapshot view) => new("loss", true, Describe(line, view),
        (line.Arrived is null ? "If it has just stopped, it leaves the view within seconds. Otherwise " : "")
        + $"'crux doctor' on {Name(line.Member, view)} tells whether it loses datagrams with others too, or can't keep up. Look at {WhereToLook}.");

    private static Finding Past(LinkOutage outage, Instant now, GroupSnapshot view) => new("outage", false,
        $"{(int)Math.Ceiling((now - outage.At).TotalSeconds)} s ago, replies from {Name(outage.From, view)} were lost for a moment while others arrived. "
        + $"For {(int)LinkOutage.Memory.TotalMinutes} minutes from then this node probes for longer before it considers a member failed.",
        $"Once is harmless. If it keeps happening, look at {WhereToLook}.");

    private static Finding Sound(List<LineReport> lines, GroupSnapshot view) =>
        new("lines", false, $"{lines.Sum(line => line.Answered)} of {lines.Sum(line => line.Probes)} probes to {Names(lines, view)} were answered.", "");

    private static Finding NotTested(List<LineReport> lines, GroupSnapshot view)
    {
        var (why, remedy) = lines[0].Untested switch
        {
            Untested.MemberRunsLate => (lines.Count == 1 ? "it reports that it is lagging" : "they report that they are lagging", "'crux doctor' there tells whether that lasts."),
            Untested.SelfRunsLate => ("this node is lagging", "Try again when it has more CPU time."),
            _ => ("too many other links are being tested from here", "Try again in a few seconds, or from the other node."),
        };
        return new("not-tested", false, $"Loss to {Names(lines, view)} was not measured: {why}.", remedy);
    }

    private static string Describe(LineReport line, GroupSnapshot view) => line.Arrived is { } arrived
        ? $"Of {line.Probes} probes to {Name(line.Member, view)}, {line.Probes - arrived} were lost on the way there; of its {arrived} answers, {arrived - line.Answered} were lost on the way back."
        : $"Of {line.Probes} probes to {Name(line.Member, view)}, {line.Answered} were answered.";

    private static string Names(List<LineReport> lines, GroupSnapshot view) => string.Join(", ", lines.Select(line => Name(line.Member, view)).Order(StringComparer.Ordinal));

    private static string Name(NetAddress address, GroupSnapshot view) => view.Members.FirstOrDefault(member => member.Address == address)?.Name ?? address.ToString();
}
