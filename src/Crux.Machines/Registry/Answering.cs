namespace Crux.Machines.Registry;

/// <summary>Makes answers of what a reeve knows.</summary>
internal static class Answering
{
    public static ReeveAnswer Make(InterestTable.Followed followed, EntryCache cache, GroupSnapshot view, StewardPhase steward, ulong revision)
    {
        var selector = followed.Selector;
        if (selector.Group.Length > 0 && selector.Group != view.Group)
        {
            var stranger = $"this node is in group '{view.Group}' only and knows nothing of '{selector.Group}'";
            return new ReeveAnswer(selector, RankedOffers.None, revision, steward, IsComplete: true, stranger);
        }
        var candidates = cache.Of(selector.Api);
        var ranked = Ranking.Rank(
            selector.Version is null ? candidates : candidates.Where(entry => InstanceName.CompareVersions(entry.Instance.Version, selector.Version) == 0),
            view);
        // Ready is said of an answer only once it holds all that the steward had to say, and offers it: an instance is offered only with the key of its node.
        var lacksKeys = ranked.LeftOut.Any(offer => view.MayBeUnnamed(offer.Entry.Node));
        var isComplete = followed.IsComplete && !lacksKeys;
        var standing = steward == StewardPhase.Ready && !isComplete ? StewardPhase.Rebuilding : steward;
        return new ReeveAnswer(selector, ranked, revision, standing, isComplete, Note(followed, view, steward, lacksKeys));
    }

    private static string Note(InterestTable.Followed followed, GroupSnapshot view, StewardPhase steward, bool lacksKeys)
    {
        var name = view.Find(view.Self)?.Name ?? view.Self.Brief;
        return steward switch
        {
            StewardPhase.Absent => $"the registry is away; this is what {name} last heard",
            StewardPhase.Rebuilding => $"the registry is hearing from the nodes again; this is what {name} knows so far",
            _ when lacksKeys => $"{name} is fetching the keys of nodes that run it; this is what it can offer so far",
            _ => followed.IsComplete ? "" : $"the registry has not answered yet; this is what {name} knows so far",
        };
    }
}
