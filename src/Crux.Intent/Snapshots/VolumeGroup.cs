using Crux.Contracts.Instances;

namespace Crux.Intent.Snapshots;

/// <summary>Named volumes that services join by mounting them. They are on one node with those services, and move together.</summary>
public sealed record VolumeGroup(IReadOnlyList<VolumeUse> Uses)
{
    /// <summary>The services that run on its node, without their sidecars.</summary>
    public IReadOnlyList<string> Services { get; } = Sorted(Uses.Select(use => use.Main));

    /// <summary>The folders that hold its named volumes.</summary>
    public IReadOnlyList<string> Owners { get; } = Sorted(Uses.Select(use => use.Id.Owner));

    public IEnumerable<VolumeId> Ids => Uses.Select(use => use.Id).Distinct();

    /// <summary>The names under which proctor looks at any part of it.</summary>
    public IEnumerable<string> Names => Uses.SelectMany(use => (string[])[use.Service.Name, use.Main, use.Id.Service]);

    /// <summary>Splits the uses of one list.</summary>
    /// <param name="hasOwn">Whether a service also has volumes of its own. Its first folder then belongs to its group.</param>
    public static List<VolumeGroup> Of(IReadOnlyList<VolumeUse> uses, Func<string, bool> hasOwn)
    {
        var byService = uses.ToLookup(use => use.Main);
        var byOwner = uses.ToLookup(use => use.Id.Owner);
        var seenServices = new HashSet<string>();
        var seenOwners = new HashSet<string>();
        var groups = new List<VolumeGroup>();
        foreach (var first in byService.Select(it => it.Key).Where(name => !seenServices.Contains(name)))
        {
            var found = new List<VolumeUse>();
            var open = new Queue<string>([first]);
            while (open.TryDequeue(out var service))
            {
                if (!seenServices.Add(service))
                    continue;
                found.AddRange(byService[service]);
                var folders = byService[service]
                    .Select(use => use.Id.Owner)
                    .Concat(hasOwn(service) ? [$"{service}.0"] : []);
                foreach (var use in folders.Where(seenOwners.Add).SelectMany(owner => byOwner[owner]))
                {
                    open.Enqueue(use.Main);
                    if (use.Id.Index == 0 && hasOwn(use.Id.Service) && byService.Contains(use.Id.Service))
                        open.Enqueue(use.Id.Service);
                }
            }
            groups.Add(new(found));
        }
        return groups;
    }

    private static List<string> Sorted(IEnumerable<string> names) =>
        [.. names.Distinct().Order(StringComparer.Ordinal)];
}
