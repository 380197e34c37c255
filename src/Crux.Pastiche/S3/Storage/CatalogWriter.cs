using System.Buffers.Binary;
using System.Security.Cryptography;
using Crux.Contracts.Info;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Commits this endpoint's changes to the index, each at most once. Those that arrive during a commit share the next.</summary>
/// <remarks>
/// Thread-safe. Every transaction rewrites the catalog on the condition that it is unchanged, so of two copies of a transaction only one
/// can apply. It also leaves a receipt there. So after a lost answer the writer sends the transaction again, and then reads the receipt.
/// </remarks>
internal sealed class CatalogWriter(IGroupInfo info, TimeProvider time, NodeId node) : IDisposable
{
    public const string Key = "crux/s3/v1/buckets";

    /// <summary>Writes in one transaction, beside the catalog. etcd takes little more.</summary>
    public const int MaxWrites = 100;

    /// <summary>Changes whose writes are larger together are split in two. etcd takes 1.5 MiB.</summary>
    private const int MaxBatchBytes = 1 << 20;

    /// <summary>Rounds of compare-and-set against other endpoints. After the last, the client is told to slow down.</summary>
    private const int MaxAttempts = 20;

    /// <summary>The receipt of the endpoint that has been silent longest is dropped.</summary>
    private const int MaxReceipts = 2 * S3Limits.MaxEndpoints;

    /// <summary>How long to ask what became of a write. Clients wait about a minute. After that the answer says that it is unknown.</summary>
    public static readonly TimeSpan SettleLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryStep = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SettlePause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();

    // The endpoint's limit on requests at once bounds it.
    private readonly Queue<PendingChange> _waiting = new();
    private readonly ulong _endpoint = BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(node.ToArray()));
    private bool _isWriting;

    public async Task<(Catalog Catalog, long Revision)> ReadAsync(CancellationToken cancellationToken) =>
        await info.GetAsync(Key, cancellationToken) is { } entry
            ? (Catalog.Parser.ParseFrom(entry.Value.Span), entry.Revision)
            : (new(), 0);

    /// <summary>If this throws, nothing was written, unless it was cancelled or the message says that the outcome is unknown.</summary>
    public Task CommitAsync(PendingChange change)
    {
        lock (_gate)
        {
            _waiting.Enqueue(change);
            if (!_isWriting)
                _ = Task.Run(WriteAsync, CancellationToken.None);
            _isWriting = true;
        }
        return change.Done.Task.WaitAsync(change.Cancellation);
    }

    // It is not disposed, because a commit may still be using its token.
    public void Dispose() => _stopping.Cancel();

    private static void Add(Receipt receipt, Catalog catalog)
    {
        var others = catalog.Receipts.Where(it => it.Endpoint != receipt.Endpoint).TakeLast(MaxReceipts - 1).ToList();
        catalog.Receipts.Clear();
        catalog.Receipts.Add([.. others, receipt]);
    }

    private async Task WriteAsync()
    {
        while (TakeBatch() is { Count: > 0 } changes)
            await AnswerAsync(changes);
    }

    private List<PendingChange> TakeBatch()
    {
        var (changes, writes) = (new List<PendingChange>(), 0);
        lock (_gate)
        {
            while (_waiting.TryPeek(out var next) && (changes.Count == 0 || writes + next.Writes <= MaxWrites))
            {
                writes += next.Writes;
                changes.Add(_waiting.Dequeue());
            }
            _isWriting = changes.Count > 0;
        }
        return changes;
    }

    private async Task AnswerAsync(IReadOnlyList<PendingChange> changes)
    {
        try
        {
            if (await TryCommitAsync(changes, _stopping.Token))
                return;
            foreach (var half in changes.Chunk((changes.Count + 1) / 2))
                await AnswerAsync(half);
        }
        catch (Exception problem)
        {
            foreach (var change in changes)
                change.Done.TrySetException(problem);
        }
    }

    /// <summary>Returns false if the changes can't be committed together. Then none was.</summary>
    private async Task<bool> TryCommitAsync(IReadOnlyList<PendingChange> changes, CancellationToken stopping)
    {
        var receipt = new Receipt
        {
            Endpoint = _endpoint,
            Change = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
        };
        var (catalog, revision) = await ReadAsync(stopping);
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var batch = new IndexBatch(info, catalog, stopping);
            await batch.PlanAsync([.. changes.Where(change => !change.Done.Task.IsCompleted)]);
            if (batch.IsEmpty)
                return true;
            if (changes.Count > 1 && batch.SizeBytes > MaxBatchBytes)
                return false;
            Add(receipt, batch.Catalog);
            var transaction = new InfoTransaction(
                [new(Key, revision), .. batch.Conditions],
                [.. batch.Writes, new(Key, batch.Catalog.ToByteArray())]
            );
            bool isApplied;
            try
            {
                isApplied = await SendAsync(transaction, receipt, stopping);
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Refused && changes.Count > 1)
            {
                // A full store still takes the deletions among them.
                return false;
            }
            if (!isApplied)
            {
                await Task.Delay(RetryStep * attempt * Random.Shared.NextDouble(), time, stopping);
                (catalog, revision) = await ReadAsync(stopping);
            }
            if (isApplied || catalog.Receipts.Contains(receipt))
            {
                batch.Succeed();
                return true;
            }
        }
        throw new S3Exception(503, "SlowDown", "Other endpoints are writing too often. Try again.");
    }

    /// <summary>Returns whether the transaction was applied.</summary>
    private async Task<bool> SendAsync(
        InfoTransaction transaction,
        Receipt receipt,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return (await info.CommitAsync(transaction, cancellationToken)).Succeeded;
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.Indeterminate)
        {
            return await SettleAsync(transaction, receipt, cancellationToken);
        }
    }

    private async Task<bool> SettleAsync(
        InfoTransaction transaction,
        Receipt receipt,
        CancellationToken cancellationToken
    )
    {
        var start = time.GetTimestamp();
        while (true)
        {
            try
            {
                // A read alone would not do: the first copy may still be on its way. Once a copy is answered, no other can apply.
                if ((await info.CommitAsync(transaction, cancellationToken)).Succeeded)
                    return true;
                return (await ReadAsync(cancellationToken)).Catalog.Receipts.Contains(receipt);
            }
            catch (GroupInfoException) when (time.GetElapsedTime(start) < SettleLimit)
            {
                await Task.Delay(SettlePause, time, cancellationToken);
            }
            catch (GroupInfoException)
            {
                throw S3Exception.UnknownOutcome();
            }
        }
    }
}
