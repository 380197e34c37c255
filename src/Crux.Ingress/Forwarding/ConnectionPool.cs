namespace Crux.Ingress.Forwarding;

/// <summary>The idle connections to one instance.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConnectionPool
{
    /// <summary>An idle connection is closed after one to two such times.</summary>
    public const int IdleLimitMs = 30_000;

    /// <summary>A further connection is closed when its request ends.</summary>
    private const int MaxIdle = 256;

    // The oldest first.
    private readonly List<(InstanceConnection Connection, Task Watch)> _idle = [];
    private readonly IdleRules _rules = new();
    private bool _isOpen,
        _isSweeping;

    /// <summary>While it is not open, it keeps no connection.</summary>
    public void SetOpen(bool isOpen)
    {
        lock (_idle)
        {
            _isOpen = isOpen;
            if (!isOpen)
                CloseIdle(long.MaxValue);
        }
    }

    /// <summary>The one that was used last; null if none will do.</summary>
    public InstanceConnection? Take(bool isRepeatable)
    {
        lock (_idle)
        {
            var now = Environment.TickCount64;
            if (_idle is not [var oldest, ..] || _idle[^1] is not { Watch.IsCompleted: false, Connection: var newest })
                return null;
            if (!oldest.Watch.IsCompleted)
                _rules.NoteKept(now - oldest.Connection.IdleSinceMs);
            if (!isRepeatable && !_rules.IsSafe(now - newest.IdleSinceMs, now))
                return null;
            _idle.RemoveAt(_idle.Count - 1);
            return newest;
        }
    }

    /// <summary>Takes a connection whose request and answer have both ended.</summary>
    public void Keep(InstanceConnection connection)
    {
        var watch = connection.WatchAsync(Environment.TickCount64);
        lock (_idle)
        {
            if (!_isOpen || _idle.Count == MaxIdle)
            {
                connection.Dispose();
                return;
            }
            _idle.Add((connection, watch));
            if (!_isSweeping)
                _ = SweepAsync();
        }
        _ = DropWhenClosedAsync(connection, watch);
    }

    private async Task DropWhenClosedAsync(InstanceConnection connection, Task watch)
    {
        await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_idle)
        {
            // A request may have taken it, and then this is its answer.
            if (!_idle.Remove((connection, watch)))
                return;
            var now = Environment.TickCount64;
            _rules.NoteClosed(now - connection.IdleSinceMs, now);
        }
        connection.Dispose();
    }

    private async Task SweepAsync()
    {
        for (_isSweeping = true; ; )
        {
            await Task.Delay(IdleLimitMs);
            lock (_idle)
            {
                CloseIdle(Environment.TickCount64 - IdleLimitMs);
                _isSweeping = _idle.Count > 0;
                if (!_isSweeping)
                    return;
            }
        }
    }

    private void CloseIdle(long beforeMs)
    {
        var old = _idle.FindAll(it => it.Connection.IdleSinceMs < beforeMs);
        _idle.RemoveAll(it => it.Connection.IdleSinceMs < beforeMs);
        old.ForEach(it => it.Connection.Dispose());
    }
}
