using Crux.Machines.Registry;
using Crux.Services.Reeve;

namespace Crux.Services.Hordes;

/// <summary>A selector as a caller in some horde means it.</summary>
/// <param name="Flock">The name of the flock's own group.</param>
/// <param name="Horde">The caller's; empty for the flock's own group.</param>
/// <param name="Caller">The caller's name, if it has told it.</param>
public sealed record HordeQuery(string Flock, string Horde, Selector Selector, string Caller = "")
{
    /// <summary>Whether it comes from a horde or names one.</summary>
    public bool ConcernsHorde => Horde.Length > 0 || (Selector.Group != Flock && HordeNames.Holds(Selector.Group));

    /// <summary>What to ask the registry, in order. Never empty.</summary>
    public IReadOnlyList<Selector> Candidates =>
        Selector.Group == Flock ? [In("")]
        : Selector.Group.Length > 0 ? [HordeNames.Holds(Selector.Group) ? In(Selector.Group) : Selector]
        : Horde.Length > 0 ? [In(Horde), Selector]
        : [Selector];

    /// <summary>An answer as a message, with the names that the instances have in their own horde.</summary>
    public static Protos.FindReply ReplyOf(ReeveAnswer answer, bool explain)
    {
        var reply = OfferShape.ToProto(answer, explain);
        foreach (var offer in reply.Offers)
            Localize(offer.Entry);
        return reply;
    }

    /// <summary>Moves an entry's horde from its names to its group.</summary>
    public static void Localize(Protos.Entry entry)
    {
        if (HordeNames.HordeOf(entry.Api) is { Length: > 0 } horde)
            (entry.Group, entry.Api, entry.Instance) = (
                horde,
                HordeNames.LocalOf(entry.Api),
                HordeNames.LocalOf(entry.Instance)
            );
    }

    /// <summary>The registry's selector for this name in a horde. One that would be too long matches nothing.</summary>
    public Selector In(string horde) =>
        Selector.TryCreate("", HordeNames.Qualify(horde, Selector.Api), Selector.Version, out var full, out _)
            ? full
            : Selector.Parse($"crux://{horde}/{Selector.Name}");

    /// <summary>The answer within this flock. The flock's own group is used only once the horde is known to have no such service.</summary>
    /// <exception cref="InvalidOperationException">Too many selectors are followed.</exception>
    public async ValueTask<ReeveAnswer> FindAsync(ReeveDriver reeve, CancellationToken cancellationToken)
    {
        var candidates = Candidates;
        var answer = await reeve.FindAsync(candidates[0], cancellationToken);
        if (reeve.Shadowing.Contains(candidates[0].Api))
            return answer;
        return candidates is [_, var next] && answer is { IsComplete: true, Ranked: { Offered: [], LeftOut: [] } }
            ? await reeve.FindAsync(next, cancellationToken)
            : answer;
    }
}
