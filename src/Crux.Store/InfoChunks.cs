using Crux.Contracts.Info;

namespace Crux.Store;

/// <summary>Splits writes that need not happen together into transactions that every backend takes.</summary>
public static class InfoChunks
{
    private const int MaxWrites = 500,
        MaxBytes = 1 << 20;

    /// <summary>The writes in their order.</summary>
    public static IEnumerable<List<InfoWrite>> Of(IEnumerable<InfoWrite> writes)
    {
        List<InfoWrite> chunk = [];
        var bytes = 0;
        foreach (var write in writes)
        {
            var size = write.Key.Length + (write.Value?.Length ?? 0);
            if (chunk.Count == MaxWrites || (chunk.Count > 0 && bytes + size > MaxBytes))
            {
                yield return chunk;
                chunk = [];
                bytes = 0;
            }
            chunk.Add(write);
            bytes += size;
        }
        if (chunk.Count > 0)
            yield return chunk;
    }
}
