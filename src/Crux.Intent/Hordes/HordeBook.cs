using System.Collections.Immutable;
using Google.Protobuf;

namespace Crux.Intent.Hordes;

/// <summary>The records of hordes at one revision, whatever their signatures are worth. Immutable; it parses and indexes on first use.</summary>
public sealed class HordeBook
{
    private readonly ImmutableSortedDictionary<string, Stored> _entries;

    private HordeBook(ImmutableSortedDictionary<string, Stored> entries) => _entries = entries;

    /// <summary>That of a flock without hordes.</summary>
    public static HordeBook Empty { get; } =
        new(ImmutableSortedDictionary.Create<string, Stored>(StringComparer.Ordinal));

    /// <summary>In the order of their keys.</summary>
    public IEnumerable<HordeDocument> Documents => _entries.Values.Select(it => it.Document).OfType<HordeDocument>();

    /// <summary>The settings of each horde.</summary>
    public IReadOnlyDictionary<string, HordeDocument> Hordes =>
        field ??= Documents.Where(it => it.Record.Settings is not null).ToDictionary(it => it.Record.Horde);

    /// <summary>The assigned attributes, by node id.</summary>
    public IReadOnlyDictionary<string, HordeDocument> Nodes =>
        field ??= Documents.Where(it => it.Record.Node is not null).ToDictionary(it => it.Record.Node.NodeId);

    /// <summary>By key id.</summary>
    public ILookup<string, HordeDocument> Grants =>
        field ??= Documents.Where(it => it.Record.Grant is not null).ToLookup(it => it.Record.Grant.Key);

    public ILookup<string, HordeDocument> ByHorde => field ??= Documents.ToLookup(it => it.Record.Horde);

    /// <summary>By horde.</summary>
    public ILookup<string, Peer> Peers =>
        field ??= Documents
            .Where(it => it.Record.Peering is not null)
            .Select(it => Peer.Of(it, _entries.GetValueOrDefault(HordeKeys.ContactsOf(it.Record))?.Entry))
            .ToLookup(peer => peer.Horde);

    /// <summary>By the id of each of their nodes, and of their invitation.</summary>
    public ILookup<string, Peer> PeersByKey =>
        field ??= Peers
            .SelectMany(peers => peers)
            .SelectMany(
                peer => (peer.Contacts?.Nodes ?? []).Select(node => node.Id).Append(peer.Peering.Id),
                ValueTuple.Create
            )
            .ToLookup(it => it.Item2, it => it.Item1);

    public HordeMap Map => field ??= new(this);

    public IEnumerable<HordeEntry> Entries => _entries.Values.Select(it => it.Entry);

    public bool IsEmpty => _entries.IsEmpty;

    /// <summary>Reads entries.</summary>
    public static HordeBook Of(IEnumerable<HordeEntry> entries) =>
        new(Empty._entries.SetItems(entries.Select(entry => KeyValuePair.Create(entry.Key, new Stored(entry)))));

    /// <summary>The stored record that <paramref name="record"/> would replace.</summary>
    public HordeDocument? Find(HordeRecord record) => _entries.GetValueOrDefault(HordeKeys.Of(record))?.Document;

    /// <summary>The grants that apply to a horde.</summary>
    public IEnumerable<HordeDocument> OperatorsOf(string horde) =>
        ByHorde[horde].Union(ByHorde[HordeKeys.AllHordes]).Where(it => it.Record.Grant is not null);

    public HordeSettings? SettingsOf(string horde) =>
        horde.Length == 0 ? null : Hordes.GetValueOrDefault(horde)?.Record.Settings;

    public long RevisionOf(string key) => _entries.GetValueOrDefault(key)?.Entry.Revision ?? 0;

    public HordeBook With(string key, byte[]? value, long revision) =>
        new(
            value is null
                ? _entries.Remove(key)
                : _entries.SetItem(
                    key,
                    new(
                        new()
                        {
                            Key = key,
                            Value = UnsafeByteOperations.UnsafeWrap(value),
                            Revision = revision,
                        }
                    )
                )
        );

    /// <summary>What a dean needs to check the lists of these hordes.</summary>
    public IEnumerable<HordeEntry> ProofFor(NodeId node, IEnumerable<string> hordes) =>
        hordes
            .Where(horde => horde.Length > 0)
            .SelectMany(horde =>
                OperatorsOf(horde).Concat([Hordes.GetValueOrDefault(horde), Nodes.GetValueOrDefault(node.ToString())])
            )
            .OfType<HordeDocument>()
            .Distinct()
            .Select(it => it.Entry);

    private sealed class Stored(HordeEntry entry)
    {
        public HordeEntry Entry => entry;

        public HordeDocument? Document =>
            field ??=
                HordeDocument.Read(entry) is { Record.Delete: false } read && HordeKeys.Of(read.Record) == entry.Key
                    ? read
                    : null;
    }
}
