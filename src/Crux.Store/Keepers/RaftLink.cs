using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Keepers;

/// <summary>Delivers batches to one node, one at a time. A leader's batches share one stream, which costs far less than a call for each.</summary>
/// <param name="callOnce">Delivers a batch in a call of its own, within <see cref="DeliveryLimit"/>.</param>
internal sealed class RaftLink(
    Func<Member, CallInvoker> connect,
    Func<Member, RaftBatch, Task<Delivered>> callOnce,
    CancellationToken stopping
) : IDisposable
{
    public static readonly TimeSpan DeliveryLimit = TimeSpan.FromSeconds(5);

    private OpenStream? _stream;

    /// <exception cref="RpcException">It may or may not have arrived.</exception>
    public async Task<Delivered> DeliverAsync(Member member, RaftBatch batch)
    {
        if (batch.Messages is [{ Kind: RaftKind.Append }, ..] && await TryStreamAsync(member, batch) is { } receipt)
            return receipt;
        return await callOnce(member, batch);
    }

    public void Dispose()
    {
        _stream?.Call.Dispose();
        _stream?.End.Dispose();
        _stream = null;
    }

    /// <summary>Null if the batch should go in a call of its own. The stream may have ended long ago, and Raft does not mind a repetition.</summary>
    private async Task<Delivered?> TryStreamAsync(Member member, RaftBatch batch)
    {
        try
        {
            var channel = connect(member);
            if (_stream?.Channel != channel)
                Open(channel);
            var (_, call, end) = _stream!;
            end.CancelAfter(DeliveryLimit);
            await call.RequestStream.WriteAsync(batch, CancellationToken.None).WaitAsync(end.Token);
            if (await call.ResponseStream.MoveNext(CancellationToken.None).WaitAsync(end.Token))
            {
                end.CancelAfter(Timeout.InfiniteTimeSpan);
                return call.ResponseStream.Current;
            }
        }
        catch (Exception)
        {
            // A write to a broken stream also throws the transport's own exceptions. One that escaped would end all deliveries to this node.
        }
        var isLate = _stream?.End.IsCancellationRequested == true;
        Dispose();
        stopping.ThrowIfCancellationRequested();
        return isLate
            ? throw new RpcException(new Status(StatusCode.DeadlineExceeded, "The store node did not answer."))
            : null;
    }

    private void Open(CallInvoker channel)
    {
        Dispose();
        var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            _stream = new(channel, new InfoPeer.InfoPeerClient(channel).DeliverMany(cancellationToken: end.Token), end);
        }
        catch
        {
            end.Dispose();
            throw;
        }
    }

    private sealed record OpenStream(
        CallInvoker Channel,
        AsyncDuplexStreamingCall<RaftBatch, Delivered> Call,
        CancellationTokenSource End
    );
}
