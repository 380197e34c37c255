using Crux.Contracts.Info;

namespace Crux.Pastiche.S3.Storage;

/// <summary>One attempt at a change of the index: the catalog to edit, and what is committed with it.</summary>
/// <param name="read">Reads a key as it is before this change.</param>
internal sealed class IndexChange(Catalog catalog, Func<string, ValueTask<ReadOnlyMemory<byte>?>> read)
{
    public Catalog Catalog => catalog;

    public List<InfoCondition> Conditions { get; } = [];

    /// <summary>By key. Null deletes it.</summary>
    public Dictionary<string, byte[]?> Writes { get; } = [];

    /// <summary>A plain cast would turn null into an empty value.</summary>
    public static ReadOnlyMemory<byte>? ValueOf(byte[]? written) =>
        written is null ? default(ReadOnlyMemory<byte>?) : written.AsMemory();

    public void Add(InfoWrite write) => Writes[write.Key] = write.Value;

    /// <summary>A key's value with this change so far; null if it has none.</summary>
    public ValueTask<ReadOnlyMemory<byte>?> ReadAsync(string key) =>
        Writes.TryGetValue(key, out var written) ? new(ValueOf(written)) : read(key);
}
