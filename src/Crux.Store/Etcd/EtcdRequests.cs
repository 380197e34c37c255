using Crux.Store.State;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Etcd;

/// <summary>Single attempts at reads and writes, as etcd transactions. Each returns null if the store has been replaced.</summary>
internal sealed class EtcdRequests(EtcdRoute etcd, MonotonicClock clock)
{
    /// <summary>A write leaves a receipt, so that its retry takes no second effect. etcd deletes it after one to two times this long.</summary>
    private static readonly TimeSpan ReceiptTime = TimeSpan.FromMinutes(3);

    /// <summary>More writes are nested in at most so many groups.</summary>
    private const int MaxSteps = 100;

    private static readonly ByteString Succeeded = ByteString.CopyFromUtf8("succeeded");

    private volatile Tuple<long, Instant>? _lease;

    public async Task<Reply?> ReadAsync(EtcdLayout layout, Request request, CancellationToken cancellationToken)
    {
        var step = request.HasGet
            ? EtcdLayout.Get(layout.KeyOf(request.Get))
            : new EtcdStep { Range = layout.RangeOf(request.List) };
        var answer = await etcd.TxnAsync(
            new() { Compare = { layout.IsCurrent }, Success = { step } },
            cancellationToken
        );
        if (!answer.Succeeded)
            return null;
        var items = answer
            .Steps[0]
            .Range.Pairs.Select(layout.Read)
            .OrderBy(item => item.Key, StringComparer.Ordinal)
            .ToList();
        var reply = new Reply { Code = ReplyCode.Ok, Revision = layout.FromEtcd(answer.Header.Revision) };
        if (request.Status is null)
            reply.Items.AddRange(items);
        else
            reply.Status = new StoreStatus
            {
                Revision = reply.Revision,
                Keys = items.Count,
                SizeBytes = items.Sum(item => InfoState.SizeOf(item.Key, item.Value)),
            };
        return reply;
    }

    /// <summary>Makes the transaction for a command. This writes no key.</summary>
    /// <param name="isRetry">Whether an earlier attempt may still arrive. A failed condition then leaves a receipt too.</param>
    public async Task<EtcdTxn> PrepareAsync(
        EtcdLayout layout,
        Command command,
        bool isRetry,
        CancellationToken cancellationToken
    )
    {
        var (inner, receipt) = (new EtcdTxn(), layout.ReceiptOf(command));
        foreach (var condition in command.Conditions)
            inner.Compare.Add(
                EtcdLayout.IsAt(layout.KeyOf(condition.Key), await TranslateAsync(layout, condition, cancellationToken))
            );
        if (command.Writes.Count > 0)
        {
            if (_lease is not { } lease || clock.Now() - lease.Item2 > ReceiptTime)
                _lease = lease = Tuple.Create(
                    (await etcd.GrantAsync(2 * ReceiptTime, cancellationToken)).Id,
                    clock.Now()
                );
            var steps = command.Writes.Select(write =>
                write.HasValue
                    ? layout.Put(write.Key, write.Value)
                    : new EtcdStep { Delete = new() { Key = layout.KeyOf(write.Key) } }
            );
            inner.Success.AddRange(Nest([.. steps]));
            inner.Success.Add(
                new EtcdStep
                {
                    Put = new()
                    {
                        Key = receipt,
                        Value = Succeeded,
                        Lease = lease.Item1,
                    },
                }
            );
            if (isRetry)
                inner.Failure.Add(
                    new EtcdStep
                    {
                        Put = new() { Key = receipt, Lease = lease.Item1 },
                    }
                );
        }
        return new EtcdTxn
        {
            Compare = { layout.IsCurrent, EtcdLayout.IsAt(receipt, 0) },
            Success = { new EtcdStep { Txn = inner } },
            Failure = { EtcdLayout.Get(receipt) },
        };
    }

    public async Task<Reply?> CommitAsync(EtcdLayout layout, EtcdTxn prepared, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await etcd.TxnAsync(prepared, cancellationToken);
            if (answer.Succeeded)
                return new Reply
                {
                    Code = ReplyCode.Ok,
                    Succeeded = answer.Steps[0].Txn.Succeeded,
                    Revision = layout.FromEtcd(answer.Header.Revision),
                };
            return answer.Steps[0].Range.Pairs is [var receipt]
                ? new Reply
                {
                    Code = ReplyCode.Ok,
                    Succeeded = receipt.Value == Succeeded,
                    Revision = layout.FromEtcd(receipt.ModRevision),
                }
                : null;
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.NotFound)
        {
            _lease = null;
            throw;
        }
    }

    // By default etcd allows 128 for the longest list of each level, summed over the levels. The conditions are such a list,
    // so the groups below them are as small as can be.
    private static IEnumerable<EtcdStep> Nest(List<EtcdStep> steps)
    {
        if (steps.Count <= MaxSteps)
            return steps;
        var groupSize = (steps.Count + MaxSteps - 1) / MaxSteps;
        return steps.Chunk(groupSize).Select(group => new EtcdStep { Txn = new() { Success = { group } } });
    }

    /// <summary>The revision in etcd at which a condition holds; -1 if there is none.</summary>
    private async Task<long> TranslateAsync(EtcdLayout layout, Condition condition, CancellationToken cancellationToken)
    {
        if (condition.Revision == 0 || condition.Revision > layout.FirstRevision)
            return condition.Revision == 0 ? 0 : layout.ToEtcd(condition.Revision);
        var answer = await etcd.TxnAsync(
            new() { Success = { EtcdLayout.Get(layout.KeyOf(condition.Key)) } },
            cancellationToken
        );
        return answer.Steps[0].Range.Pairs is [var restored] && layout.Read(restored).Revision == condition.Revision
            ? restored.ModRevision
            : -1;
    }
}
