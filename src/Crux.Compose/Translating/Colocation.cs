namespace Crux.Compose.Translating;

/// <summary>Makes sidecars of the services that share a network, or a volume that each instance has by itself.</summary>
/// <param name="volumes">Those that are no named volumes of the list.</param>
internal sealed class Colocation(IEnumerable<Statement> statements, IReadOnlyList<VolumeUse> volumes)
{
    public void Group()
    {
        var groups = statements.ToDictionary(statement => statement, statement => new List<Statement> { statement });
        var pairs = volumes
            .GroupBy(use => use.Volume)
            .SelectMany(uses => uses.Select(use => (use.Service, uses.First().Service)))
            .Concat(statements.Select(statement => (statement, statement.NetworkOwner)));
        foreach (var (one, other) in pairs.Where(pair => groups[pair.Item1] != groups[pair.Item2]))
        {
            var joined = statements.Intersect(groups[one].Concat(groups[other])).ToList();
            joined.ForEach(member => groups[member] = joined);
        }
        foreach (var group in groups.Values.Distinct().Where(group => group.Count > 1))
            Join(group);
    }

    private static bool WaitsForAny(Statement statement, List<Statement> group)
    {
        var (seen, open) = (new HashSet<Statement>(), new Stack<Statement>(statement.After));
        while (open.TryPop(out var next))
        {
            if (seen.Add(next))
                next.After.ForEach(open.Push);
        }
        return seen.Overlaps(group.Where(member => member != statement));
    }

    private void Join(List<Statement> group)
    {
        var uses = volumes.Where(use => group.Contains(use.Service)).ToList();
        var names = string.Join(", ", group.Select(member => $"'{member.Name}'"));
        var demanded = group
            .Where(member => member.NetworkOwner != member)
            .Select(member => member.NetworkOwner)
            .Concat(group.Where(member => uses.Exists(use => use.Options.Owner?.Text == member.Name)))
            .Distinct()
            .ToList();
        // The others start only once the main service has a process, so that must not wait for any of them.
        var main = (demanded.Count > 0 ? demanded : group)
            .Where(member => member.NetworkOwner == member && !WaitsForAny(member, group))
            .OrderByDescending(member => uses.Count(use => use.Service == member && !use.IsReadOnly))
            .FirstOrDefault();
        var (topic, problem) =
            group.Find(member => member.IsJob) is { } job
                ? ("job shares a volume", $"'{job.Name}' is a job, which can't run beside another service")
            : uses.Count > 0 && group.Find(member => member.Count > 1) is { } many
                ? ("replicas share a volume", $"'{many.Name}' has several replicas")
            : group.Exists(member => member.Count != group[0].Count)
                ? ("replicas share a volume", "their numbers of replicas differ")
            : main is null || demanded.Count > 1
                ? ("shared volume", "none of them can be the one that starts first and owns all that they share")
            : group.Find(member => member != main && member.IsOnHostNetwork && !main.IsOnHostNetwork) is { } open
                ? ("shared volume", $"'{open.Name}' is on the node's network, and '{main.Name}' is not")
            : ("", "");
        if (problem.Length > 0)
        {
            group[0]
                .Refuse(
                    uses.FirstOrDefault()?.At ?? group[0].Service,
                    topic,
                    $"{names} share a volume or a network, so they must run together, but {problem}. "
                        + "Mount an absolute path in place of the volume, or stop sharing it."
                );
            return;
        }
        foreach (var member in group.Where(member => member != main))
        {
            member.Main = main;
            member.Count = 1;
            member.Note(
                member.Service,
                "beside",
                $"It shares a volume or a network, so it runs beside '{main!.Name}', and is replaced whenever that is."
            );
        }
    }
}
