using System.Buffers;

namespace Crux.Gateway;

/// <summary>Copies between two ends in both directions, and ends when one of the peers has left, whatever the other does.</summary>
internal sealed class Splice(ConnectionEnd one, ConnectionEnd other, CancellationToken cancellationToken) : IDisposable
{
    /// <summary>So often an end that is not being read is asked whether its peer is still there.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    /// <summary>So long the last bytes of a peer that has stopped reading may take to reach the other.</summary>
    private static readonly TimeSpan LastBytesLimit = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    private enum Ending
    {
        Complete,
        SourceBroke,
        TargetBroke,
    }

    /// <summary>Returns whether both directions have ended in good order.</summary>
    public async Task<bool> RunAsync()
    {
        var forth = CopyAsync(one, other);
        var back = CopyAsync(other, one);
        var first = await Task.WhenAny(forth, back);
        var second = first == forth ? back : forth;
        var ending = await first;
        var isAbandoned = ending == Ending.Complete && !await WatchAsync(first == forth ? one : other, second);
        // A server may answer early and close. Its answer is still on the way when the write to it fails.
        if (ending == Ending.TargetBroke)
            await EndsWithinAsync(second, LastBytesLimit);
        if (ending == Ending.Complete && !isAbandoned && await second == Ending.Complete)
            return true;

        // A peer that has sent all and left causes no reset, which would drop what the other has yet to read.
        if (!isAbandoned)
        {
            one.Reset();
            other.Reset();
        }
        await _end.CancelAsync();
        await second;
        return false;
    }

    public void Dispose() => _end.Dispose();

    private static async Task<bool> EndsWithinAsync(Task work, TimeSpan time)
    {
        await work.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted;
    }

    // Returns false if the peer leaves before the work ends.
    private static async Task<bool> WatchAsync(ConnectionEnd end, Task work)
    {
        while (!await EndsWithinAsync(work, LookPeriod))
        {
            if (end.HasPeerLeft())
                return false;
        }
        return true;
    }

    private async Task<Ending> CopyAsync(ConnectionEnd from, ConnectionEnd to)
    {
        // A sender that never pauses would otherwise keep the other direction from starting.
        await Task.Yield();
        var ending = Ending.SourceBroke;
        try
        {
            for (var count = -1; count != 0; )
            {
                ending = Ending.SourceBroke;
                await from.TakeAsync(Memory<byte>.Empty, _end.Token);
                var buffer = ArrayPool<byte>.Shared.Rent(ConnectionEnd.BufferBytes);
                count = await from.TakeAsync(buffer, _end.Token);
                ending = Ending.TargetBroke;
                var write = to.GiveAsync(buffer.AsMemory(0, count), _end.Token).AsTask();
                if (!write.IsCompleted && !await WatchAsync(from, write))
                    return Ending.SourceBroke;
                await write;
                ArrayPool<byte>.Shared.Return(buffer);
            }
            return Ending.Complete;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            return ending;
        }
    }
}
