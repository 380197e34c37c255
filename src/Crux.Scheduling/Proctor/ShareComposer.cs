using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>Makes the nodes' shares at the end of one step.</summary>
internal sealed class ShareComposer
{
    private readonly Catalog _catalog;
    private readonly List<string> _watched;
    private readonly ILookup<NodeId, string> _fetched;

    public ShareComposer(Catalog catalog, IEnumerable<ServiceStep> services)
    {
        var rolling = services.Where(service => catalog.Services[service.Service.Name].Record?.MovesCallers == true).ToList();
        (_catalog, _watched) = (catalog, [.. rolling.Select(service => service.Service.Name)]);
        _fetched = rolling.SelectMany(service => service.Plan.Slots.SelectMany(slot => service.Service.Checksums.Select(sum => (slot.Node, Checksum: sum)))).ToLookup(it => it.Node, it => it.Checksum);
    }

    /// <summary>The node's share without epoch and generation; null if the node has it.</summary>
    public Share? Take(NodeRecord node)
    {
        var duties = new Duties
        {
            Traffic = { node.Traffic },
            EnvoyValues =
            {
                node.Assigned.Values.Select(assignment => assignment.Service).Distinct()
                    .SelectMany(service => _catalog.Intent.Envoys.GetValueOrDefault(service)?.Values.Select(it => (EnvoyValues.KeyOf(service, it.Key), it.Value)) ?? []).ToDictionary(),
            },
            Watch = { _watched },
            Fetch = { Checksums(_fetched[node.Id]) },
            Keep = { Checksums(node.Assigned.Values.SelectMany(VersionsOf).SelectMany(service => service.Checksums)) },
            FilesDigests = { node.Assigned.Values.SelectMany(VersionsOf).Where(service => service.FilesDigest.Length > 0).DistinctBy(service => service.Digest).ToDictionary(service => service.Digest, service => service.FilesDigest) },
        };
        if (!node.IsShareDue && duties.Equals(node.SentDuties))
            return null;
        (node.IsShareDue, node.SentDuties) = (false, duties);
        var unaccepted = node.Assigned.Where(it => node.Reported.GetValueOrDefault(it.Key) is not { Assignment: not null } || duties.FilesDigests.ContainsKey(it.Value.Digest))
            .SelectMany(it => VersionsOf(it.Value).Where(service => service.Digest == it.Value.Digest)).DistinctBy(service => service.Digest).ToList();
        return new Share
        {
            Assignments = { node.Assigned.Values },
            Lists = { unaccepted.Select(service => service.Sources.List).DistinctBy(list => list?.Hash).Select(Document.BytesOf) },
            Supplements =
            {
                from service in unaccepted
                where (service.Sources.Artifact ?? service.Sources.Manifest) is not null
                select new Supplement { Service = service.Name, Artifact = Document.BytesOf(service.Sources.Artifact), Manifest = Document.BytesOf(service.Sources.Manifest) },
            },
            Duties = duties,
            Hordes = { _catalog.Intent.Hordes.ProofFor(node.Id, unaccepted.Select(service => service.Horde).Distinct()) },
        };
    }

    private static IEnumerable<string> Checksums(IEnumerable<string> all) => all.Where(sum => sum.Length > 0).Distinct().Order(StringComparer.Ordinal);

    private IEnumerable<ListedService> VersionsOf(Assignment assignment) => _catalog.Services.GetValueOrDefault(assignment.Service)?.Runnable ?? [];
}
