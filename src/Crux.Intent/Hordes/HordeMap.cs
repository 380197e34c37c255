using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.Hordes;

/// <summary>Which nodes each horde has. Only assigned attributes count, never what a node says of itself.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class HordeMap(HordeBook book)
{
    private readonly List<string> _exclusive =
    [
        .. book
            .Hordes.Values.Select(it => it.Record)
            .Where(it => it.Settings.ExclusiveSinceUnixMs != 0)
            .OrderBy(it => it.Settings.ExclusiveSinceUnixMs)
            .Select(it => it.Horde),
    ];
    private readonly ConcurrentDictionary<string, NodeFilter?> _filters = [];
    private readonly ConcurrentDictionary<
        NodeId,
        (IReadOnlyDictionary<string, string> Attributes, string? Owner)
    > _nodes = [];

    // Hordes with the same nodes share one object, which the planner evaluates once.
    private readonly ConcurrentDictionary<(string? Nodes, string? Own), NodeSet> _sets = [];

    public IReadOnlyDictionary<string, string> AttributesOf(NodeId node) => Describe(node).Attributes;

    /// <summary>The horde that has the node alone; null if none has.</summary>
    public string? OwnerOf(NodeId node) => Describe(node).Owner;

    /// <param name="horde">Empty for the flock's own group.</param>
    public bool Contains(string horde, NodeId node) =>
        OwnerOf(node) is { } owner ? owner == horde : horde.Length == 0 || Matches(horde, AttributesOf(node));

    public bool Matches(string horde, IReadOnlyDictionary<string, string> attributes) =>
        book.SettingsOf(horde) is { } settings
        && _filters
            .GetOrAdd(settings.Nodes, text => NodeFilter.TryRead(text, out var filter, out _) ? filter : null)
            ?.Matches(attributes) == true;

    /// <summary>A statement with the nodes and the quota of its horde.</summary>
    public Service Confine(Service service)
    {
        var horde = HordeNames.HordeOf(service.Name);
        if (horde.Length == 0 && _exclusive.Count == 0)
            return service;
        var settings = book.SettingsOf(horde);
        return service with
        {
            Within = _sets.GetOrAdd(
                (settings?.Nodes, settings is { ExclusiveSinceUnixMs: 0 } ? null : horde),
                _ => new NodeSet.Chosen(node => Contains(horde, node))
                {
                    Text = horde.Length == 0 ? "a horde has the node alone" : "the node is not in the horde",
                }
            ),
            Quota =
                settings is not null && AdmissionRules.ModeOf(settings, AdmissionRules.OverQuota) == AdmissionRules.Deny
                    ? AdmissionRules.QuotaOf(settings)
                    : null,
        };
    }

    private (IReadOnlyDictionary<string, string> Attributes, string? Owner) Describe(NodeId node) =>
        book.IsEmpty ? (ReadOnlyDictionary<string, string>.Empty, null) : _nodes.GetOrAdd(node, id =>
            {
                var attributes = book.Nodes.GetValueOrDefault(id.ToString())?.Record.Node.Values ?? [];
                return (attributes, _exclusive.Find(horde => Matches(horde, attributes)));
            });
}
