using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Sites;
using Crux.Operations.Services;
using MemberInfo = Crux.Protos.MemberInfo;

namespace Crux.Operations.Backups;

/// <summary>What <c>crux backup restore</c> will do.</summary>
internal sealed class SitePlan
{
    /// <param name="snapshots">Those that may be used, the oldest first.</param>
    /// <param name="members">The reachable nodes of the new flock.</param>
    public SitePlan(
        SiteBackup site,
        SiteAuthority authority,
        IReadOnlyList<Snapshot> snapshots,
        IReadOnlyList<MemberInfo> members
    )
    {
        Site = site;
        Authority = authority;
        Members = [.. members.Select(member => NodeId.Read(member.NodeId.Span))];
        var described = site.Contents.Nodes.Where(node => node.Attributes.Count > 0).ToList();
        var others = described.Select(node => node.Name).Concat(site.Assigned.Select(it => it.Name));
        var homes = MatchNodes(site.Owners.Select(it => it.Node), others, members);
        Successors =
        [
            .. homes
                .Keys.Select(name => new Successor(
                    name,
                    homes.First(it => it.Value.Equals(homes[name])).Key == name ? homes[name] : null,
                    described.Find(node => node.Name == name)?.Attributes ?? [],
                    site.Assigned.FirstOrDefault(it => it.Name == name).Id
                ))
                .Where(it => it.Attributes.Count > 0 || it.AssignedId is not null),
        ];
        var bySubject = snapshots.ToLookup(snapshot => snapshot.Subject);
        Volumes =
        [
            .. site.Owners.Select(it =>
                (it.Owner, SnapshotList.NewestOf(bySubject[it.Owner], site.Snapshot.Flock), homes[it.Node])
            ),
        ];
    }

    public SiteBackup Site { get; }

    public SiteAuthority Authority { get; }

    public IReadOnlyList<(string Owner, Snapshot? Snapshot, MemberInfo Node)> Volumes { get; }

    /// <summary>What the choice of an older snapshot means; null for the newest.</summary>
    public string? Caveat { get; init; }

    public IReadOnlyCollection<NodeId> Members { get; }

    /// <summary>For the old nodes that had attributes.</summary>
    public IReadOnlyList<Successor> Successors { get; }

    /// <summary>An old node's place goes to the node of its name, or else to a free one while there is one. Those with data come first.</summary>
    public static OrderedDictionary<string, MemberInfo> MatchNodes(
        IEnumerable<string> withData,
        IEnumerable<string> others,
        IReadOnlyList<MemberInfo> members
    )
    {
        var names = withData.Order(StringComparer.Ordinal).Union(others.Order(StringComparer.Ordinal)).ToList();
        var homes = new OrderedDictionary<string, MemberInfo>();
        foreach (var member in members.Where(member => names.Contains(member.Name)))
            homes.TryAdd(member.Name, member);
        foreach (var name in names.Where(name => !homes.ContainsKey(name)))
            homes[name] = members
                .OrderBy(member => homes.Values.Count(member.Equals))
                .ThenBy(member => member.Name, StringComparer.Ordinal)
                .First();
        return homes;
    }

    public IEnumerable<string> Describe()
    {
        yield return $"The site {Site.Info.FlockId} comes from {BackupText.Describe(Site.Snapshot)}.";
        if (Caveat is not null)
            yield return Caveat;
        yield return $"Operators: {Authority.Operators}.";
        yield return $"Trust rules: {Authority.Rules.Rules.Length}. Admission: {(Authority.NeedsApproval ? "approve" : "open")}.";
        if (Authority.ShutOut.Count + Authority.Bans.Count > 0)
            yield return $"Revoked or denied nodes: {Authority.ShutOut.Count}. Revoked keys of services: {Authority.Bans.Count}.";
        yield return $"The store: {Site.Info.Items.Count} keys. Lists: {(Site.Lists.Any() ? string.Join(", ", Site.Lists) : "none")}.";
        yield return $"Files of programs, images, S3 objects and 'crux files': {Site.Contents.Files}.";
        foreach (var owner in Site.Contents.Missing)
            yield return $"The backup lacks a file of {owner}.";
        foreach (var (owner, snapshot, node) in Volumes)
        {
            yield return snapshot is null
                ? $"{owner} has no snapshot, and waits. 'crux volume rm --lost' lets it start with empty volumes."
                : $"{owner} gets {BackupText.Describe(snapshot)} on {node.Name}.";
        }
        foreach (var it in Successors)
        {
            var attributes = it.Attributes.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal);
            var text = string.Join(
                ", ",
                it.AssignedId is null ? attributes : attributes.Append("those of 'crux node assign'")
            );
            yield return it.Node is null
                ? $"No node is left to get the attributes of {it.OldName}: {text}."
                : $"{it.Node.Name} gets the attributes of {it.OldName}: {text}.";
        }
    }
}
