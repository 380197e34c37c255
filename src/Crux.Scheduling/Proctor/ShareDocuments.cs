using Crux.Intent.Hordes;
using Crux.Intent.Lists;

namespace Crux.Scheduling.Proctor;

/// <summary>The signed documents of one share, up to a size. The first service always fits.</summary>
internal sealed class ShareDocuments(int maxBytes)
{
    private readonly List<ListedService> _services = [];
    private readonly HashSet<(string Name, string Digest)> _versions = [];

    /// <summary>The hashes of the lists and the networks. A share has each once, for all services that need it.</summary>
    private readonly HashSet<string> _common = [];
    private int _bytes;

    public bool TryAdd(ListedService service)
    {
        if (_versions.Contains((service.Name, service.Digest)))
            return true;
        var bytes = service
            .Sources.All.Where(document => !_common.Contains(document.Hash))
            .Sum(document => document.Raw.Length);
        if (_bytes > 0 && _bytes + bytes > maxBytes)
            return false;
        _bytes += bytes;
        _services.Add(service);
        _versions.Add((service.Name, service.Digest));
        _common.Add(service.Sources.List?.Hash ?? "");
        _common.Add(service.Sources.Networks?.Hash ?? "");
        return true;
    }

    public void AddTo(Share share, HordeBook hordes, NodeId node)
    {
        share.Lists.AddRange(
            _services.Select(service => service.Sources.List).DistinctBy(list => list?.Hash).Select(Document.BytesOf)
        );
        var networks = _services.Select(service => service.Sources.Networks).OfType<Document>();
        share.Networks.AddRange(networks.DistinctBy(document => document.Hash).Select(Document.BytesOf));
        share.Supplements.AddRange(
            from service in _services
            where (service.Sources.Artifact ?? service.Sources.Manifest) is not null || service.Sources.Shared.Count > 0
            select new Supplement
            {
                Service = service.Name,
                Artifact = Document.BytesOf(service.Sources.Artifact),
                Manifest = Document.BytesOf(service.Sources.Manifest),
                Shared = { service.Sources.Shared.Select(Document.BytesOf) },
            }
        );
        share.Hordes.AddRange(hordes.ProofFor(node, _services.Select(service => service.Horde).Distinct()));
    }
}
