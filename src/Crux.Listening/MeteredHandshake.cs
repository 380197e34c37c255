using System.IO.Pipelines;

namespace Crux.Listening;

/// <summary>A handshake that is under way, and pays for its processor time as it goes. One that succeeds gets a usual price back.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class MeteredHandshake : IDisposable
{
    // The runtime tells whenever a thread takes up or leaves the work of a handshake: so waiting costs nothing, and neither does a busy machine.
    private static readonly AsyncLocal<MeteredHandshake?> Running = new(Switch);

    [ThreadStatic]
    private static TimeSpan _takenUpAt;

    private readonly Lock _gate = new();
    private readonly NetAddress _source;
    private readonly HandshakePass _pass;
    private readonly HandshakeBudget _budget;
    private readonly Func<TimeSpan> _threadTime;
    private TimeSpan _paid;
    private volatile bool _isOver;

    internal MeteredHandshake(NetAddress source, HandshakePass pass, HandshakeBudget budget, Func<TimeSpan> threadTime)
    {
        (_source, _pass, _budget, _threadTime) = (source, pass, budget, threadTime);
        Running.Value = this;
    }

    internal bool IsOver => _isOver;

    /// <summary>The connection's bytes, for TLS: while the handshake lasts, each read ends with <see cref="ThrowIfOverdrawn"/>.</summary>
    public IDuplexPipe Watch(IDuplexPipe transport) => new WatchedTransport(transport, this);

    /// <summary>To be called after every wait: all handshakes of a source may have begun before the first of them cost anything.</summary>
    /// <exception cref="IOException">Its source owes <see cref="HandshakeBudget.Overdraft"/>.</exception>
    public void ThrowIfOverdrawn()
    {
        if (!_isOver && _budget.DebtOf(_source) >= HandshakeBudget.Overdraft)
            throw new IOException($"Handshakes from {_source.ToIPAddress()} have cost more processor time than strangers get.");
    }

    /// <summary>Who connects is known now, and no stranger any more.</summary>
    public void Succeeded()
    {
        _budget.Charge(_source, -Lesser(End(), HandshakeBudget.MaxRefund));
        _pass.Succeeded();
    }

    /// <summary>The connection is over.</summary>
    public void Dispose()
    {
        End();
        _pass.Dispose();
    }

    private static void Switch(AsyncLocalValueChangedArgs<MeteredHandshake?> change)
    {
        if (change.PreviousValue is { _isOver: false } left)
            left.Pay(left._threadTime() - _takenUpAt);
        if (change.CurrentValue is { _isOver: false } takenUp)
            _takenUpAt = takenUp._threadTime();
    }

    private static TimeSpan Lesser(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private void Pay(TimeSpan spent)
    {
        lock (_gate)
        {
            if (_isOver)
                return;
            // A long collection, or a paused machine, may fall into an honest one: one alone never shuts its source out.
            var due = Lesser(spent, HandshakeBudget.Burst - _paid);
            _paid += due;
            _budget.Charge(_source, due);
        }
    }

    // Gives what it has paid, the first time.
    private TimeSpan End()
    {
        Running.Value = null;
        lock (_gate)
        {
            var paid = _paid;
            (_paid, _isOver) = (TimeSpan.Zero, true);
            return paid;
        }
    }
}
