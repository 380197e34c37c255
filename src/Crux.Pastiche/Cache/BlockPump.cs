using System.Buffers;

namespace Crux.Pastiche.Cache;

/// <summary>Passes content to several consumers, such as hashes and a file, that run in parallel with each other and with the reading.</summary>
/// <remarks>Each consumer has a thread, so the slowest never waits for its turn, and the pool stays free for the node's other work.</remarks>
internal static class BlockPump
{
    /// <summary>Blocks in memory. The reader waits while the slowest consumer is this far behind.</summary>
    private const int Depth = 8;

    /// <summary>Each consumer gets all blocks in order. Every block but the last is one piece long.</summary>
    /// <param name="read">Fills a part of the buffer and returns its length, or 0 at the end.</param>
    public static async Task RunAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IReadOnlyList<Action<ReadOnlyMemory<byte>>> consumers
    )
    {
        List<byte[]> buffers = [ArrayPool<byte>.Shared.Rent(PasticheLimits.PieceBytes)];
        try
        {
            var first = await FillAsync(read, buffers[0]);
            if (first.Length == PasticheLimits.PieceBytes)
            {
                await RunLanesAsync(read, consumers, first, buffers);
                return;
            }
            // For one short block, other threads would cost more than they save.
            foreach (var consumer in first.IsEmpty ? [] : consumers)
                consumer(first);
        }
        finally
        {
            buffers.ForEach(buffer => ArrayPool<byte>.Shared.Return(buffer));
        }
    }

    private static async Task RunLanesAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IReadOnlyList<Action<ReadOnlyMemory<byte>>> consumers,
        Memory<byte> first,
        List<byte[]> buffers
    )
    {
        var lanes = consumers.Select(consumer => new Lane(consumer)).ToList();
        var inUse = new Task[Depth];
        try
        {
            for (var (slot, block) = (0, first); !block.IsEmpty; block = await FillAsync(read, buffers[slot]))
            {
                inUse[slot] = Task.WhenAll(lanes.ConvertAll(lane => lane.Add(block)));
                if (block.Length < PasticheLimits.PieceBytes)
                    break;
                slot = (slot + 1) % Depth;
                if (slot == buffers.Count)
                    buffers.Add(ArrayPool<byte>.Shared.Rent(PasticheLimits.PieceBytes));
                else
                    await inUse[slot];
            }
            await Task.WhenAll(inUse.OfType<Task>());
        }
        finally
        {
            // No consumer may still run when the buffers go back to the pool.
            await Task.WhenAll(inUse.OfType<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lanes.ForEach(lane => lane.End());
        }
    }

    private static async ValueTask<Memory<byte>> FillAsync(Func<Memory<byte>, ValueTask<int>> read, byte[] buffer)
    {
        var length = 0;
        while (
            length < PasticheLimits.PieceBytes
            && await read(buffer.AsMemory(length..PasticheLimits.PieceBytes)) is > 0 and var count
        )
            length += count;
        return buffer.AsMemory(0, length);
    }

    /// <summary>One consumer and its thread. After a failure it gets no more blocks, and they all fail alike.</summary>
    private sealed class Lane
    {
        private readonly Queue<(ReadOnlyMemory<byte> Block, TaskCompletionSource? Done)> _waiting = new();

        public Lane(Action<ReadOnlyMemory<byte>> consumer) => DiskThreads.Start(() => Run(consumer));

        public Task Add(ReadOnlyMemory<byte> block)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Enqueue(block, done);
            return done.Task;
        }

        public void End() => Enqueue(default, done: null);

        private void Enqueue(ReadOnlyMemory<byte> block, TaskCompletionSource? done)
        {
            lock (_waiting)
            {
                _waiting.Enqueue((block, done));
                Monitor.Pulse(_waiting);
            }
        }

        private (ReadOnlyMemory<byte> Block, TaskCompletionSource? Done) Take()
        {
            lock (_waiting)
            {
                while (_waiting.Count == 0)
                    Monitor.Wait(_waiting);
                return _waiting.Dequeue();
            }
        }

        private void Run(Action<ReadOnlyMemory<byte>> consumer)
        {
            for (Exception? failure = null; Take() is (var block, { } done); )
            {
                try
                {
                    if (failure is null)
                        consumer(block);
                }
                catch (Exception problem)
                {
                    failure = problem;
                }
                _ = failure is null ? done.TrySetResult() : done.TrySetException(failure);
            }
        }
    }
}
