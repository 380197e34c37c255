using Crux.Plumbing;
using Crux.Store.Manifests;
using Crux.Store.Storage;
using Google.Protobuf;

namespace Crux.Store.Secrets;

/// <summary>The keys of secrets on this node's disk: a magic with the version, then the keys. A key is found by its hash, so a damaged one is just missing.</summary>
/// <remarks>Thread-safe. Every member throws <see cref="SecretException"/> if the disk refuses.</remarks>
internal sealed class SecretKeyStore(string path)
{
    /// <summary>More keys are refused.</summary>
    public const int MaxKeys = 32_768;

    private readonly Lock _gate = new();
    private volatile Dictionary<ByteString, ByteString>? _keys;

    /// <summary>The keys by their ids, at this moment.</summary>
    public IReadOnlyDictionary<ByteString, ByteString> Keys => _keys ?? Change([], []);

    private static ReadOnlySpan<byte> Magic => "CRUXSECRETKEYS1\n"u8;

    public void Add(IEnumerable<ByteString> keys) => Change(keys, []);

    public void Remove(IEnumerable<ByteString> ids) => Change([], ids);

    private static Dictionary<ByteString, ByteString> ById(IEnumerable<ByteString> keys) =>
        keys.Where(key => key.Length == SecretCodec.KeyBytes).Distinct().ToDictionary(SecretCodec.IdOf);

    private Dictionary<ByteString, ByteString> Change(IEnumerable<ByteString> added, IEnumerable<ByteString> removed)
    {
        lock (_gate)
        {
            try
            {
                var before = _keys ??= Load();
                var after = before
                    .UnionBy(ById(added), pair => pair.Key)
                    .ExceptBy(removed, pair => pair.Key)
                    .ToDictionary();
                if (after.Count == before.Count)
                    return before;
                if (after.Count > MaxKeys)
                    throw new SecretException(
                        $"A flock keeps at most {MaxKeys} secrets, earlier versions included. Remove some with 'crux manifest delete'."
                    );
                DurableFolder.Prepare(path);
                DurableFile.Replace(path, [.. Magic, .. after.Values.SelectMany(key => key)]);
                return _keys = after;
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                throw new SecretException(
                    $"The keys of secrets can't be kept in {path}: {problem.Message.TrimEnd('.')}. Free space or repair the disk."
                );
            }
        }
    }

    private Dictionary<ByteString, ByteString> Load()
    {
        if (!DurableFile.IsThere(path))
            return [];
        var bytes = File.ReadAllBytes(path);
        return bytes.AsSpan().StartsWith(Magic)
            ? ById(bytes.Skip(Magic.Length).Chunk(SecretCodec.KeyBytes).Select(key => ByteString.CopyFrom(key)))
            : throw new SecretException(
                $"{path} is damaged or of a newer version. Move it away, and this node fetches the keys of secrets again."
            );
    }
}
