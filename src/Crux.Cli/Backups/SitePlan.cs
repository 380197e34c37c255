using Crux.Backups;
using Crux.Backups.Sites;
using MemberInfo = Crux.Protos.MemberInfo;

namespace Crux.Cli.Backups;

/// <summary>What <c>crux backup restore</c> will do.</summary>
internal sealed class SitePlan
{
    /// <param name="snapshots">Those that may be used, the oldest first.</param>
    /// <param name="members">The reachable nodes of the new flock.</param>
    public SitePlan(SiteBackup site, SiteAuthority authority, IReadOnlyList<Snapshot> snapshots, IReadOnlyList<MemberInfo> members)
    {
        Site = site;
        Authority = authority;
        var homes = MatchNodes(site.Owners.Select(it => it.Node), members);
        Volumes = [.. site.Owners.Select(it => (it.Owner, snapshots.LastOrDefault(snapshot => snapshot.Subject == it.Owner), homes[it.Node]))];
    }

    public SiteBackup Site { get; }

    public SiteAuthority Authority { get; }

    public IReadOnlyList<(string Owner, Snapshot? Snapshot, MemberInfo Node)> Volumes { get; }

    /// <summary>An old node's data goes to the node of its name, or else to one without data while there is one.</summary>
    public static Dictionary<string, MemberInfo> MatchNodes(IEnumerable<string> oldNames, IReadOnlyList<MemberInfo> members)
    {
        var names = oldNames.Distinct().Order(StringComparer.Ordinal).ToList();
        var homes = members.Where(member => names.Contains(member.Name)).DistinctBy(member => member.Name).ToDictionary(member => member.Name);
        foreach (var name in names.Where(name => !homes.ContainsKey(name)))
            homes[name] = members.OrderBy(member => homes.Values.Count(member.Equals)).ThenBy(member => member.Name, StringComparer.Ordinal).First();
        return homes;
    }

    public IEnumerable<string> Describe()
    {
        yield return $"The site {Site.Info.FlockId} comes from {BackupText.Describe(Site.Snapshot)}.";
        yield return $"Operators: {Authority.Operators}.";
        yield return $"Trust rules: {Authority.Rules.Rules.Length}. Admission: {(Authority.NeedsApproval ? "approve" : "open")}.";
        yield return $"Group info: {Site.Info.Items.Count} keys. Lists: {(Site.Lists.Any() ? string.Join(", ", Site.Lists) : "none")}.";
        yield return $"Files of programs, images and S3 objects: {Site.Contents.Files}.";
        foreach (var owner in Site.Contents.Missing)
            yield return $"The backup lacks a file of {owner}.";
        foreach (var (owner, snapshot, node) in Volumes)
        {
            yield return snapshot is null
                ? $"{owner} has no snapshot, and waits. 'crux volume rm --lost' lets it start with empty volumes."
                : $"{owner} gets {BackupText.Describe(snapshot)} on {node.Name}.";
        }
        if (Site.HasHordes)
            yield return "Attributes from 'crux node assign' are not restored. Assign the new nodes again where a horde needs that.";
    }
}
