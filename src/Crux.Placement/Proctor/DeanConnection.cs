using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>What waits to be sent to one dean. A newer share or lease replaces an older one, so nothing queues up behind a slow node.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DeanConnection(TimeProvider time)
{
    private readonly Wakeup _wakeup = new(time);
    private Share? _share;
    private LeaseGrant? _lease;
    private volatile bool _isClosed;

    public void Send(Share share)
    {
        Volatile.Write(ref _share, share);
        _wakeup.Set();
    }

    public void Send(LeaseGrant lease)
    {
        Volatile.Write(ref _lease, lease);
        _wakeup.Set();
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
            if (Interlocked.Exchange(ref _share, null) is { } share)
                await stream.WriteAsync(new ProctorMessage { Share = share }, cancellationToken);
            if (Interlocked.Exchange(ref _lease, null) is { } lease)
                await stream.WriteAsync(new ProctorMessage { Lease = lease }, cancellationToken);
            await _wakeup.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }
}
