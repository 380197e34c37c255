using Crux.Store.Wire;

namespace Crux.Store.State;

/// <summary>The most recent changes, one batch for each revision, for watches. It is not part of a snapshot.</summary>
internal sealed class ChangeHistory(long revision, int maxRevisions)
{
    /// <summary>Beyond this size the oldest changes are dropped.</summary>
    private const int MaxBytes = 16 << 20;

    /// <summary>A reply is closed when it holds this much; the watcher then asks again.</summary>
    private const int ReplyBytes = 1 << 20;

    private readonly Dictionary<long, Batch> _batches = [];
    private long _bytes;

    /// <summary>The lowest revision after which all changes are kept.</summary>
    public long Floor { get; private set; } = revision;

    public void Add(Batch batch)
    {
        _batches.Add(batch.Revision, batch);
        _bytes += batch.CalculateSize();
        while ((_batches.Count > maxRevisions || _bytes > MaxBytes) && _batches.Remove(++Floor, out var oldest))
            _bytes -= oldest.CalculateSize();
    }

    /// <summary>The changes under a prefix after a revision. The reply's revision says how far they were searched.</summary>
    public Reply Read(string prefix, long after)
    {
        if (after < Floor || after > Floor + _batches.Count)
            return new Reply { Code = ReplyCode.Compacted, Revision = Floor + _batches.Count };
        var reply = new Reply { Code = ReplyCode.Ok, Revision = after };
        for (
            var bytes = 0;
            bytes < ReplyBytes && _batches.TryGetValue(reply.Revision + 1, out var batch);
            reply.Revision++
        )
        {
            var matching = new Batch
            {
                Revision = batch.Revision,
                Writes = { batch.Writes.Where(write => write.Key.StartsWith(prefix, StringComparison.Ordinal)) },
            };
            if (matching.Writes.Count == 0)
                continue;
            reply.Batches.Add(matching);
            bytes += matching.CalculateSize();
        }
        return reply;
    }
}
