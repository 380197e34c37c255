namespace Crux.Gateway;

/// <summary>Limits how many places each key holds at once. A key without any takes no memory.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Quota<TKey>(int maxPerKey)
    where TKey : notnull
{
    private readonly Dictionary<TKey, int> _held = [];

    /// <summary>Null if the key has all of its places. Dispose the result once, to give the place back.</summary>
    public IDisposable? TryTake(TKey key)
    {
        lock (_held)
        {
            var held = _held.GetValueOrDefault(key);
            if (held >= maxPerKey)
                return null;
            _held[key] = held + 1;
            return new Place(this, key);
        }
    }

    private void Release(TKey key)
    {
        lock (_held)
        {
            if (--_held[key] == 0)
                _held.Remove(key);
        }
    }

    private sealed class Place(Quota<TKey> quota, TKey key) : IDisposable
    {
        public void Dispose() => quota.Release(key);
    }
}
