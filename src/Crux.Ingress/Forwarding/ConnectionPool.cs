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
    private readonly List<InstanceConnection> _idle = [];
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
            if (_idle.Count == 0)
                return null;
            var newest = _idle[^1];
            _rules.NoteKept(now - _idle[0].IdleSinceMs);
            if (!isRepeatable && !_rules.IsSafe(now - newest.IdleSinceMs, now))
                return null;
            _idle.RemoveAt(_idle.Count - 1);
            newest.State = PoolState.Taken;
            return newest;
        }
    }

    /// <summary>Takes a connection whose request and answer have both ended.</summary>
    public void Keep(InstanceConnection connection)
    {
        connection.State = PoolState.Returning;
        connection.Watch(this, Environment.TickCount64);
        lock (_idle)
        {
            if (connection.State == PoolState.Returning && _isOpen && _idle.Count < MaxIdle)
            {
                connection.State = PoolState.Idle;
                _idle.Add(connection);
                if (!_isSweeping)
                    _ = SweepAsync();
                return;
            }
            connection.State = PoolState.Taken;
        }
        connection.Dispose();
    }

    /// <summary>Call it when a watched connection has data or has ended.</summary>
    public void NoteStir(InstanceConnection connection)
    {
        lock (_idle)
        {
            var before = connection.State;
            connection.State = PoolState.Taken;
            // A request has taken it, and this is its answer.
            if (before == PoolState.Taken)
                return;
            var now = Environment.TickCount64;
            _rules.NoteClosed(now - connection.IdleSinceMs, now);
            if (!_idle.Remove(connection))
                return;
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
        var old = _idle.FindAll(it => it.IdleSinceMs < beforeMs);
        _idle.RemoveAll(it => it.IdleSinceMs < beforeMs);
        foreach (var connection in old)
        {
            connection.State = PoolState.Taken;
            connection.Dispose();
        }
    }
}
