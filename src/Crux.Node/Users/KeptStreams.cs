namespace Crux.Node.Users;

/// <summary>
/// Tells from the frames of one connection how many streams Kestrel keeps for it, some 10 kB each, and holds as many of its user's share. A stream outlives its call:
/// until its last frame is written, which its caller can hold up for good, and for five seconds more, to be used again or because it was reset.
/// So the most that there were at once counts until the connection has been calm for so long; around the end of such a period there may be twice as many.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KeptStreams(UserShares shares, uint user) : IDisposable
{
    /// <summary>Of one user at once, beyond those that are free. The connection that begins the next is closed: to answer it would take a stream.</summary>
    public const int MaxOfUser = 8_192;

    /// <summary>So many of each connection are not counted: a process that goes wild must not cost the others of its user their beats.</summary>
    public const int Free = 16;

    /// <summary>So many looks in a row at a connection that is not stalled are a calm period: Kestrel's five seconds, and one in which it sees that they are over.</summary>
    public const int CalmLooks = 3;

    /// <summary>Time between two calls of <see cref="Look"/>.</summary>
    public static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);

    /// <summary>Kestrel keeps no more, but for those that wait for the connection's window.</summary>
    private const int MaxResets = 2 * LocalHost.MaxStreamsPerConnection;

    /// <summary>What may be sent on a connection before its caller allows more (RFC 9113, section 6.9.2).</summary>
    private const int FirstWindowBytes = 65_535;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _open = [];
    private long _windowBytes = FirstWindowBytes;
    private int _newest;
    private int _resets;
    private int _peak;
    private int _held;
    private int _calmLooks;
    private bool _isClosed;
    private volatile bool _isSocketFull;

    /// <summary>Whether what is sent waits for the caller to read.</summary>
    public bool IsSocketFull { get => _isSocketFull; set => _isSocketFull = value; }

    private int PeakBeyondFree => Math.Max(0, _peak - Free);

    /// <summary>Counts a frame from the caller; false where it begins a stream for which the share has no room.</summary>
    public bool TryReceive(FrameHead frame)
    {
        lock (_gate)
        {
            if (frame is { Type: FrameHead.WindowUpdate, Stream: 0 })
                _windowBytes += frame.Bytes;
            if (frame.Type == FrameHead.Reset && _open.Remove(frame.Stream))
                CountReset();
            if (frame.Type != FrameHead.Headers || frame.Stream <= _newest)
                return true;
            _open.Add(_newest = frame.Stream);
            _peak = Math.Max(_peak, _open.Count + _resets);
            return !_isClosed && TryHold(Math.Max(_held, PeakBeyondFree));
        }
    }

    /// <summary>Counts a frame to the caller.</summary>
    public void Send(FrameHead frame)
    {
        lock (_gate)
        {
            if (frame.Type == FrameHead.Data)
                _windowBytes -= frame.Bytes;
            if (frame.IsLast || frame.Type == FrameHead.Reset)
                _open.Remove(frame.Stream);
            // Also after its last frame: so Kestrel ends a stream whose request was not complete, and waits for the rest.
            if (frame.Type == FrameHead.Reset)
                CountReset();
        }
    }

    /// <summary>After a calm period, gives back what that did not need. Behind a full socket or a closed window Kestrel lets go of nothing.</summary>
    public void Look()
    {
        lock (_gate)
        {
            _calmLooks = IsSocketFull || _windowBytes <= 0 ? 0 : _calmLooks + 1;
            if (_calmLooks < CalmLooks)
                return;
            TryHold(Math.Min(_held, PeakBeyondFree));
            (_peak, _resets, _calmLooks) = (_open.Count, 0, 0);
        }
    }

    /// <summary>Gives back all, and takes no more.</summary>
    public void Dispose()
    {
        lock (_gate)
            _isClosed = TryHold(0);
    }

    private void CountReset()
    {
        if (_resets < (_windowBytes > 0 ? MaxResets : Free + MaxOfUser))
            _resets++;
    }

    private bool TryHold(int streams)
    {
        if (streams > _held && !shares.TryTake(user, streams - _held))
            return false;
        if (streams < _held)
            shares.Return(user, _held - streams);
        _held = streams;
        return true;
    }
}
