using System.Buffers;

namespace Crux.Pastiche.Cache;

/// <summary>Passes content to several consumers, such as hashes and a file, that run in parallel with each other and with the reading.</summary>
internal static class BlockPump
{
    /// <summary>Blocks in memory. The reader waits while the slowest consumer is this far behind.</summary>
    private const int Depth = 6;

    /// <summary>Each consumer gets all blocks in order. Every block but the last is one piece long.</summary>
    /// <param name="read">Fills a part of the buffer and returns its length, or 0 at the end.</param>
    public static async Task RunAsync(Func<Memory<byte>, ValueTask<int>> read, IReadOnlyList<Action<ReadOnlyMemory<byte>>> consumers)
    {
        var buffers = new List<byte[]>();
        var inUse = new Task[Depth];
        var latest = consumers.Select(_ => Task.CompletedTask).ToArray();
        try
        {
            for (var (slot, length) = (0, PasticheLimits.PieceBytes); length == PasticheLimits.PieceBytes; slot = (slot + 1) % Depth)
            {
                if (slot == buffers.Count)
                    buffers.Add(ArrayPool<byte>.Shared.Rent(PasticheLimits.PieceBytes));
                else
                    await inUse[slot];
                length = await FillAsync(read, buffers[slot].AsMemory(0, PasticheLimits.PieceBytes));
                for (var i = 0; i < latest.Length && length > 0; i++)
                    latest[i] = ConsumeAsync(latest[i], consumers[i], buffers[slot].AsMemory(0, length));
                inUse[slot] = Task.WhenAll(latest);
            }
            await Task.WhenAll(latest);
        }
        finally
        {
            await Task.WhenAll(latest).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            buffers.ForEach(buffer => ArrayPool<byte>.Shared.Return(buffer));
        }
    }

    private static async ValueTask<int> FillAsync(Func<Memory<byte>, ValueTask<int>> read, Memory<byte> buffer)
    {
        var length = 0;
        while (length < buffer.Length && await read(buffer[length..]) is > 0 and var count)
            length += count;
        return length;
    }

    private static async Task ConsumeAsync(Task previous, Action<ReadOnlyMemory<byte>> consumer, ReadOnlyMemory<byte> block)
    {
        await previous;
        // Through the pool's global queue, so that the node's other work gets a turn between blocks.
        await Task.Yield();
        consumer(block);
    }
}
