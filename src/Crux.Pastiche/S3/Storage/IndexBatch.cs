using System.Collections.Concurrent;
using Crux.Contracts.Info;
using Crux.Store;

namespace Crux.Pastiche.S3.Storage;

/// <summary>One attempt at several changes in one transaction. Each change sees those before it, and one that is refused leaves no trace.</summary>
internal sealed class IndexBatch(IGroupInfo info, Catalog catalog, CancellationToken stopping)
{
    /// <summary>Reads at once; others wait. The node's other systems need group info too.</summary>
    private const int MaxReads = 16;

    private readonly ConcurrentDictionary<string, ReadOnlyMemory<byte>?> _stored = new();
    private readonly Dictionary<string, byte[]?> _writes = [];
    private readonly List<InfoCondition> _conditions = [];
    private readonly List<(PendingChange Change, Exception? Refusal)> _planned = [];

    public Catalog Catalog { get; private set; } = catalog;

    public IEnumerable<InfoCondition> Conditions => _conditions;

    public IEnumerable<InfoWrite> Writes => _writes.Select(write => new InfoWrite(write.Key, write.Value));

    public int SizeBytes => _writes.Sum(write => write.Key.Length + (write.Value?.Length ?? 0));

    /// <summary>Whether every change was refused, and has its answer.</summary>
    public bool IsEmpty => _planned.Count == 0;

    public async Task PlanAsync(IReadOnlyList<PendingChange> changes)
    {
        foreach (var keys in changes.SelectMany(change => change.Reads(Catalog)).Distinct().Chunk(MaxReads))
            await Task.WhenAll(keys.Select(key => ReadAsync(key).AsTask()));
        foreach (var change in changes)
        {
            var refusal = await TryPlanAsync(change);
            // A refusal that follows another change may be due to it, and holds only if that is committed.
            if (refusal is null || _planned.Count > 0)
                _planned.Add((change, refusal));
            else
                change.Done.TrySetException(refusal);
        }
    }

    /// <summary>Answers the changes, after the commit.</summary>
    public void Succeed()
    {
        foreach (var (change, refusal) in _planned)
            _ = refusal is null ? change.Done.TrySetResult() : change.Done.TrySetException(refusal);
    }

    private async Task<Exception?> TryPlanAsync(PendingChange pending)
    {
        var change = new IndexChange(Catalog.Clone(), ReadAsync);
        try
        {
            pending.Cancellation.ThrowIfCancellationRequested();
            await pending.Plan(change);
        }
        catch (Exception refusal)
        {
            return refusal;
        }
        Catalog = change.Catalog;
        _conditions.AddRange(change.Conditions);
        foreach (var (key, value) in change.Writes)
            _writes[key] = value;
        return null;
    }

    private async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(string key)
    {
        if (_writes.TryGetValue(key, out var written))
            return IndexChange.ValueOf(written);
        return _stored.TryGetValue(key, out var stored)
            ? stored
            : _stored[key] = (await info.GetAsync(key, stopping))?.Value;
    }
}
