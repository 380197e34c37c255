using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Links;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>
/// What waits to be sent to one dean. A newer message replaces an older one of its kind, so nothing queues up behind a slow node.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DeanConnection(TimeProvider time)
{
    private readonly Wakeup _wakeup = new(time);
    private readonly ShareCodec _codec = new();
    private Share? _share;
    private LeaseGrant? _lease;
    private Notice? _notice;
    private volatile bool _isClosed;

    public bool HasReported { get; set; }

    public void Send(Share share) => Put(ref _share, share);

    public void Send(LeaseGrant lease) => Put(ref _lease, lease);

    public void Send(Notice notice)
    {
        if (HasReported)
            Put(ref _notice, notice);
    }

    public void Close()
    {
        _isClosed = true;
        _wakeup.Set();
    }

    /// <summary>Writes until the connection is closed.</summary>
    public async Task WriteAsync(IAsyncStreamWriter<ProctorMessage> stream, CancellationToken cancellationToken)
    {
        while (!_isClosed)
        {
            await WriteLeaseAsync(stream, cancellationToken);
            if (Interlocked.Exchange(ref _notice, null) is { } notice)
                await stream.WriteAsync(new ProctorMessage { Notice = notice }, cancellationToken);
            foreach (var message in Interlocked.Exchange(ref _share, null) is { } share ? _codec.Encode(share) : [])
            {
                await stream.WriteAsync(message, cancellationToken);
                // A lease does not wait for the rest of a large share.
                await WriteLeaseAsync(stream, cancellationToken);
            }
            await _wakeup.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }

    private void Put<T>(ref T? slot, T message)
        where T : class
    {
        Volatile.Write(ref slot, message);
        _wakeup.Set();
    }

    private async Task WriteLeaseAsync(IAsyncStreamWriter<ProctorMessage> stream, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _lease, null) is { } lease)
            await stream.WriteAsync(new ProctorMessage { Lease = lease }, cancellationToken);
    }
}
