namespace Crux.Launcher.Routing;

/// <summary>Decides when one link is probed, and which MTU follows from the answers. It does no IO. Times are milliseconds.</summary>
/// <remarks>A round is one echo request of each size. It finds a blocked port, and a path that drops large packets without a word.</remarks>
/// <param name="startMs">When the first round is due.</param>
internal sealed class PathProbe(long startMs)
{
    /// <summary>What WireGuard leaves of 1,500 bytes.</summary>
    public const int LargestMtu = 1_500 - OverheadBytes;

    /// <summary>Passes every path that carries 1,360 bytes. It is used until the first answer.</summary>
    public const int SafeMtu = 1_280;

    /// <summary>The headers of WireGuard, UDP and IPv6.</summary>
    public const int OverheadBytes = 80;

    /// <summary>Between two rounds: after an unanswered one, and after an answered one.</summary>
    private const int RetryMs = 1_000,
        PeriodMs = 3_000;

    private static readonly int[] Sizes = [LargestMtu, 1_380, 1_320, SafeMtu, 1_200, 1_000, 576];

    private long _dueMs = startMs;
    private long _heardMs = startMs;
    private int _largest;
    private int _largestBefore;

    /// <summary>For the routes to the peer.</summary>
    public int Mtu { get; private set; } = SafeMtu;

    public bool IsProved { get; private set; }

    public long SilentMs(long nowMs) => _largest > 0 ? 0 : Math.Max(0, nowMs - _heardMs);

    public bool IsDue(long nowMs) => nowMs >= _dueMs;

    /// <summary>Returns the sizes to send, smallest first, so that a full queue drops no size that fits.</summary>
    /// <param name="pathMtu">What the machine knows of the path to the peer. Larger packets would leave in fragments.</param>
    public IEnumerable<int> BeginRound(long nowMs, int pathMtu)
    {
        // One lost packet must not lower it, so it takes two rounds.
        if (_largest > 0)
            Mtu = Math.Max(_largest, _largestBefore > 0 ? _largestBefore : Mtu);
        IsProved = _largest > 0 || _largestBefore > 0;
        _heardMs = _largest > 0 ? nowMs : _heardMs;
        _largestBefore = _largest;
        _largest = 0;
        _dueMs = nowMs + RetryMs;
        var limit = Math.Clamp(pathMtu - OverheadBytes, Sizes[^1], LargestMtu);
        // While the largest passes, the others would tell nothing.
        return Sizes.Where(size => size < limit && _largestBefore < limit).Prepend(limit).Reverse();
    }

    public void Hear(int size, long nowMs)
    {
        _largest = Math.Max(_largest, size);
        Mtu = IsProved ? Math.Max(Mtu, _largest) : _largest;
        IsProved = true;
        _dueMs = nowMs + (_largest < Mtu ? RetryMs : PeriodMs);
    }
}
