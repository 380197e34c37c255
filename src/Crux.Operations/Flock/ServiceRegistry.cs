using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Reads the flock's registry of service endpoints.</summary>
public static class ServiceRegistry
{
    /// <summary>By api, newest version first.</summary>
    public static async Task<Outcome<ListServicesReply>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Operator.ListServicesAsync(new ListServicesRequest(), node.Within(cancellationToken));
        var entries = reply
            .Entries.OrderBy(entry => entry.Api, StringComparer.Ordinal)
            .ThenByDescending(entry => VersionOf(entry), Comparer<string>.Create(InstanceName.CompareVersions))
            .ThenBy(entry => entry.NetId, NaturalOrder.Instance)
            .ToList();
        reply.Entries.Clear();
        reply.Entries.AddRange(entries);
        session.Warn(Words.About(reply.Steward, reply.Note));
        return reply;
    }

    public static async Task<Outcome<LookupResult>> LookUpAsync(
        Session session,
        LookupQuery query,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (text, why) = query;
        if (!Crux.Selector.TryParse(text, out var selector, out var problem))
            throw new Failure(ExitCode.Usage, problem);
        var request = new FindRequest
        {
            Selector = new Protos.Selector
            {
                Group = selector.Group,
                Api = selector.Api,
                Version = selector.Version ?? "",
            },
            Explain = why,
        };
        var reply = await node.Reeve.FindAsync(request, node.Within(cancellationToken));
        var ranked = Rank(reply.Offers);
        var note = Words.About(reply.Steward, reply.Note);
        var found = ranked.Any(it => it.Rank is not null);
        var answer = new LookupResult(selector.ToString(), ranked, reply.Steward, note, reply.Revision);
        session.Warn(note);
        if (!found)
            session.Warn(
                why
                    ? $"Nothing is offered for {selector.Name}. See 'crux services' for all that is registered."
                    : $"Nothing is offered for {selector.Name}. See 'crux lookup {text} --why'."
            );
        return new(answer, found ? ExitCode.Ok : ExitCode.No);
    }

    private static List<(int? Rank, Offer Offer)> Rank(IEnumerable<Offer> offers)
    {
        var rank = 0;
        return [.. offers.Select(offer => ((int?)(offer.Tier >= 0 ? ++rank : null), offer))];
    }

    private static string VersionOf(Entry entry) =>
        InstanceName.TryParse(entry.Instance, out var name, out _) ? name.Version : "";
}
