namespace Crux.Launcher.Launching;

/// <summary>One lock for each key. A key takes memory only while it is held.</summary>
internal sealed class KeyedLock
{
    private readonly HashSet<string> _held = [];

    public IDisposable Enter(string key)
    {
        lock (_held)
        {
            while (!_held.Add(key))
                Monitor.Wait(_held);
        }
        return new Holder(_held, key);
    }

    /// <summary>Null if another thread holds the key.</summary>
    public IDisposable? TryEnter(string key)
    {
        lock (_held)
            return _held.Add(key) ? new Holder(_held, key) : null;
    }

    private sealed class Holder(HashSet<string> held, string key) : IDisposable
    {
        public void Dispose()
        {
            lock (held)
            {
                held.Remove(key);
                Monitor.PulseAll(held);
            }
        }
    }
}
