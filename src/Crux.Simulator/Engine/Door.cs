using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Crux.Simulator.Time;

namespace Crux.Simulator.Engine;

/// <summary>All that other threads see of a shard while it runs.</summary>
internal sealed class Door
{
    private Apart _apart;

    /// <summary>Events from other shards: datagrams, and so no more than <see cref="PayloadStore.MaxUnderWay"/> and their copies.</summary>
    public ConcurrentQueue<SimulatedEvent> Mail { get; } = new();

    /// <summary>All that happens before this has happened in the shard, and what came of it is in the others' mail.</summary>
    public long Horizon
    {
        get => Volatile.Read(ref _apart.Horizon);
        set => Volatile.Write(ref _apart.Horizon, value);
    }

    /// <summary>Makes the shard this thread's, unless it is another's.</summary>
    public bool TryEnter() => Volatile.Read(ref _apart.IsTaken) == 0 && Interlocked.Exchange(ref _apart.IsTaken, 1) == 0;

    public void Leave() => Volatile.Write(ref _apart.IsTaken, 0);

    // Written with every event: in a line of memory with nothing else.
    [StructLayout(LayoutKind.Explicit, Size = 128)]
    private struct Apart
    {
        [FieldOffset(56)]
        public long Horizon;

        [FieldOffset(64)]
        public int IsTaken;
    }
}
