using Crux.Contracts;
using Crux.Contracts.Info;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Etcd;

/// <summary>How one store's keys and revisions map to etcd's.</summary>
/// <remarks>
/// The key <c>head</c> holds a <see cref="Birth"/> that names the current store, and every call is conditional on it. A value is an <see cref="Item"/>,
/// which has a revision only if it was restored. All other revisions count etcd's from the moment that the head was written.
/// </remarks>
/// <param name="Root">The prefix of this flock's keys, with the format's version.</param>
/// <param name="HeadRevision">etcd's revision of the head.</param>
internal sealed record EtcdLayout(string Root, Birth Birth, long HeadRevision)
{
    public long FirstRevision => Generations.FirstRevisionOf(Birth.Generation);

    public EtcdCompare IsCurrent => IsAt(HeadOf(Root), HeadRevision);

    /// <summary>The keys of all stores of earlier generations, and of their unfinished restores.</summary>
    public EtcdRange Earlier => new() { Key = ByteString.CopyFromUtf8($"{Root}data/"), RangeEnd = KeyOf("") };

    private string Data { get; } = $"{Root}data/{Birth.Generation:D10}-{Convert.ToHexStringLower(Birth.Store.Span)}/";

    public static ByteString HeadOf(string root) => ByteString.CopyFromUtf8($"{root}head");

    public static EtcdCompare IsAt(ByteString key, long revision) =>
        new()
        {
            Target = EtcdCompare.Types.Field.Mod,
            Key = key,
            ModRevision = revision,
        };

    public static EtcdStep Get(ByteString key) => new() { Range = new() { Key = key } };

    public ByteString KeyOf(string key) => ByteString.CopyFromUtf8(Data + key);

    public ByteString ReceiptOf(Command command) =>
        ByteString.CopyFromUtf8($"{Root}receipts/{Convert.ToHexStringLower(command.Id.Span)}");

    // UTF-8 has no byte 0xFF.
    public EtcdRange RangeOf(string prefix) =>
        new() { Key = KeyOf(prefix), RangeEnd = ByteString.CopyFrom([.. KeyOf(prefix), 0xFF]) };

    public long FromEtcd(long revision) => revision - HeadRevision + FirstRevision;

    public long ToEtcd(long revision) => revision - FirstRevision + HeadRevision;

    public EtcdStep Put(string key, ByteString value, long restoredRevision = 0) =>
        new()
        {
            Put = new()
            {
                Key = KeyOf(key),
                Value = new Item { Value = value, Revision = restoredRevision }.ToByteString(),
            },
        };

    public Item Read(EtcdPair pair)
    {
        var stored = Item.Parser.TryParse(pair.Value.Span) ?? new Item { Value = pair.Value };
        return new Item
        {
            Key = pair.Key.ToStringUtf8()[Data.Length..],
            Value = stored.Value,
            Revision = stored.Revision > 0 ? stored.Revision : FromEtcd(pair.ModRevision),
        };
    }
}
