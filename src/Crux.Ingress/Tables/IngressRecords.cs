using System.Collections.Immutable;
using Crux.Contracts.Info;
using Google.Protobuf;

namespace Crux.Ingress.Tables;

/// <summary>The ingress's records at one revision of group info. Immutable. One that can't be read counts as missing.</summary>
internal sealed record IngressRecords
{
    private static readonly ImmutableSortedDictionary<string, long> NoRevisions = ImmutableSortedDictionary.Create<
        string,
        long
    >(StringComparer.Ordinal);

    /// <summary>The given and the ordered ones, by their keys.</summary>
    public ImmutableSortedDictionary<string, StoredCertificate> Certificates { get; private init; } =
        ImmutableSortedDictionary.Create<string, StoredCertificate>(StringComparer.Ordinal);

    /// <summary>By host name.</summary>
    public ImmutableSortedDictionary<string, OrderRecord> Orders { get; private init; } =
        ImmutableSortedDictionary.Create<string, OrderRecord>(StringComparer.Ordinal);

    /// <summary>By node id.</summary>
    public ImmutableSortedDictionary<string, ServingNode> Nodes { get; private init; } =
        ImmutableSortedDictionary.Create<string, ServingNode>(StringComparer.Ordinal);

    public StoredCertificate? Authority { get; private init; }

    public StoredAccount? Account { get; private init; }

    public AddressRecord? Addresses { get; private init; }

    private ImmutableSortedDictionary<string, long> Revisions { get; init; } = NoRevisions;

    public static IngressRecords Of(IEnumerable<InfoEntry> entries) =>
        entries.Aggregate(new IngressRecords(), (records, entry) =>
            records.With(entry.Key, entry.Value, entry.Revision)
        );

    public IngressRecords After(InfoBatch batch) =>
        batch.Writes.Aggregate(this, (records, write) =>
            records.With(write.Key, write.Value is null ? null : new ReadOnlyMemory<byte>?(write.Value), batch.Revision)
        );

    /// <summary>Holds while a key is as these records have it.</summary>
    public InfoCondition Unchanged(string key) => new(key, Revisions.GetValueOrDefault(key));

    private static T? Parse<T>(ReadOnlyMemory<byte>? value, Func<T, uint> versionOf)
        where T : class, IMessage<T>, new()
    {
        try
        {
            var message = new T();
            message.MergeFrom((value ?? default).Span);
            return versionOf(message) == IngressKeys.Version ? message : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static ImmutableSortedDictionary<string, T> Set<T>(
        ImmutableSortedDictionary<string, T> values,
        string key,
        T? value
    )
        where T : class => value is null ? values.Remove(key) : values.SetItem(key, value);

    private IngressRecords With(string key, ReadOnlyMemory<byte>? value, long revision)
    {
        if (!key.StartsWith(IngressKeys.Prefix, StringComparison.Ordinal))
            return this;
        var next = this with { Revisions = value is null ? Revisions.Remove(key) : Revisions.SetItem(key, revision) };
        var name = key.LastIndexOf('/') + 1;
        return key[..name] switch
        {
            IngressKeys.Given or IngressKeys.Ordered => next with
            {
                Certificates = Set(Certificates, key, Parse<StoredCertificate>(value, it => it.Version)),
            },
            IngressKeys.Orders => next with
            {
                Orders = Set(Orders, key[name..], Parse<OrderRecord>(value, it => it.Version)),
            },
            IngressKeys.Nodes => next with
            {
                Nodes = Set(Nodes, key[name..], Parse<ServingNode>(value, it => it.Version)),
            },
            _ when key == IngressKeys.Authority => next with
            {
                Authority = Parse<StoredCertificate>(value, it => it.Version),
            },
            _ when key == IngressKeys.Account => next with { Account = Parse<StoredAccount>(value, it => it.Version) },
            _ when key == IngressKeys.Addresses => next with
            {
                Addresses = Parse<AddressRecord>(value, it => it.Version),
            },
            _ => next,
        };
    }
}
