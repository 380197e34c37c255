namespace Crux.Launcher.Launching;

/// <summary>One lock for each key. A key takes memory only while it is held.</summary>
internal sealed class KeyedLock
{
    private readonly HashSet<string> _held = [];

    /// <summary>Takes all keys at once, so that two callers can't wait for each other.</summary>
    public IDisposable Enter(params IEnumerable<string> keys)
    {
        var all = keys.ToList();
        lock (_held)
        {
            while (_held.Overlaps(all))
                Monitor.Wait(_held);
            _held.UnionWith(all);
        }
        return new Holder(_held, all);
    }

    /// <summary>Null if another thread holds the key.</summary>
    public IDisposable? TryEnter(string key)
    {
        lock (_held)
            return _held.Add(key) ? new Holder(_held, [key]) : null;
    }

    private sealed class Holder(HashSet<string> held, List<string> keys) : IDisposable
    {
        public void Dispose()
        {
            lock (held)
            {
                held.ExceptWith(keys);
                Monitor.PulseAll(held);
            }
        }
    }
}
