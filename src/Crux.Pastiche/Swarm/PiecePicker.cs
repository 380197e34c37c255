using System.Numerics;

namespace Crux.Pastiche.Swarm;

/// <summary>
/// Decides which piece to request from a neighbour: a seed's suggestion, else the rarest piece, else one that another neighbour is late with.
/// A piece that a neighbour in the same rack can deliver is not requested from another rack.
/// </summary>
/// <remarks>No IO and no clock. Not thread-safe.</remarks>
internal sealed class PiecePicker
{
    /// <summary>The rarest piece is chosen among about this many of the first candidates. That bounds the work, and keeps disk writes close together.</summary>
    private const int Window = 128;

    /// <summary>A request is late after this many times the usual latency.</summary>
    private const int LateFactor = 3;

    /// <summary>A neighbour in the rack loses its preference when it is this many times slower than one outside.</summary>
    private const int SlowFactor = 4;

    /// <summary>A neighbour in the rack that is fetching too loses its preference when it is this many pieces ahead, so that this node can catch up.</summary>
    private const int MaxLead = 16;

    private static readonly TimeSpan FirstLatency = TimeSpan.FromSeconds(1),
        MinLatency = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MinPollPause = TimeSpan.FromMilliseconds(10),
        MaxPollPause = TimeSpan.FromMilliseconds(500);

    private readonly List<PieceSource> _sources = [];
    private readonly Random _random;
    private readonly ulong[] _held;

    // Neither held nor requested.
    private readonly ulong[] _wanted;

    // How many neighbours have announced each piece. Complete neighbours would add the same to every piece.
    private readonly byte[] _availability;
    private TimeSpan _meanLatency,
        _meanInterval,
        _receivedAt;
    private int _firstOpenWord;

    public PiecePicker(int count, IEnumerable<int> held, Random random)
    {
        (_random, _availability, Missing) = (random, new byte[count], count);
        (_held, _wanted) = (new ulong[(count + 63) / 64], new ulong[(count + 63) / 64]);
        for (var piece = 0; piece < count; piece++)
            Set(_wanted, piece);
        foreach (var piece in held)
            Hold(piece);
    }

    public int Missing { get; private set; }

    public PieceSource Add(bool isNear)
    {
        _sources.Add(new PieceSource(_held.Length, isNear));
        return _sources[^1];
    }

    /// <summary>Forgets a neighbour. Its open request can go to another.</summary>
    public void Remove(PieceSource source)
    {
        _sources.Remove(source);
        Uncount(source);
        if (source.Requested is { } piece && !Has(_held, piece))
            Set(_wanted, piece);
    }

    /// <summary>Takes in a neighbour's answer. Pieces that the file does not have are ignored.</summary>
    public void Learn(PieceSource source, ReadOnlySpan<int> pieces, bool isComplete, int? suggestion)
    {
        source.QuietPolls = pieces.IsEmpty ? source.QuietPolls + 1 : 0;
        source.Suggestion = suggestion >= 0 && suggestion < _availability.Length && isComplete ? suggestion : null;
        if (isComplete && !source.IsComplete)
        {
            Uncount(source);
            source.IsComplete = true;
            Array.Fill(source.Pieces, ulong.MaxValue);
        }
        foreach (var piece in pieces)
        {
            if ((uint)piece >= _availability.Length || Has(source.Pieces, piece))
                continue;
            Set(source.Pieces, piece);
            _availability[piece]++;
            source.Announced++;
        }
    }

    /// <summary>The piece to request now; null if this neighbour has nothing useful.</summary>
    public int? Pick(PieceSource source, TimeSpan now)
    {
        var choice =
            source.Suggestion is { } suggested && (Candidates(source, suggested / 64, now) >> suggested & 1) != 0
                ? suggested
                : FindRarest(source, now) ?? FindLate(source, now);
        if (choice is not { } piece)
            return null;
        Clear(_wanted, piece);
        (source.Requested, source.RequestedAt, source.QuietPolls) = (piece, now, 0);
        return piece;
    }

    /// <summary>Ends a neighbour's request with a verified piece. Returns false if another neighbour delivered it first.</summary>
    public bool Receive(PieceSource source, TimeSpan now)
    {
        var piece = source.Requested!.Value;
        (source.Requested, source.Latency) = (null, now - source.RequestedAt);
        _meanLatency =
            _meanLatency == TimeSpan.Zero ? source.Latency : _meanLatency + ((source.Latency - _meanLatency) / 16);
        (_meanInterval, _receivedAt) = (
            _receivedAt == TimeSpan.Zero ? TimeSpan.Zero : _meanInterval + ((now - _receivedAt - _meanInterval) / 16),
            now
        );
        return Hold(piece);
    }

    /// <summary>The time between two questions to a neighbour that has nothing useful. All neighbours together get about two for each piece that arrives.</summary>
    public TimeSpan PollPause(PieceSource source) =>
        TimeSpan.FromTicks(
            Math.Min(
                Math.Max(_meanInterval.Ticks * _sources.Count / 2, MinPollPause.Ticks * (1 + source.QuietPolls)),
                MaxPollPause.Ticks
            )
        );

    // A shift takes its count modulo 64.
    private static bool Has(ulong[] bits, int piece) => (bits[piece / 64] >> piece & 1) != 0;

    private static void Set(ulong[] bits, int piece) => bits[piece / 64] |= 1UL << piece;

    private static void Clear(ulong[] bits, int piece) => bits[piece / 64] &= ~(1UL << piece);

    private bool Hold(int piece)
    {
        if (Has(_held, piece))
            return false;
        Set(_held, piece);
        Clear(_wanted, piece);
        Missing--;
        while (_firstOpenWord < _held.Length && _held[_firstOpenWord] == ulong.MaxValue)
            _firstOpenWord++;
        return true;
    }

    private void Uncount(PieceSource source)
    {
        for (var word = _firstOpenWord; word < _held.Length && !source.IsComplete; word++)
        {
            for (var bits = source.Pieces[word] & ~_held[word]; bits != 0; bits &= bits - 1)
                _availability[(word * 64) + BitOperations.TrailingZeroCount(bits)]--;
        }
    }

    private long ExpectedTicks(PieceSource source) =>
        _meanLatency == TimeSpan.Zero
            ? FirstLatency.Ticks
            : Math.Max(MinLatency.Ticks, Math.Max(_meanLatency.Ticks, source.Latency.Ticks));

    private ulong Candidates(PieceSource source, int word, TimeSpan now)
    {
        var bits = _wanted[word] & source.Pieces[word];
        // The first piece measures a neighbour, wherever it is.
        if (bits == 0 || source.IsNear || source.Latency == TimeSpan.Zero)
            return bits;
        var slow = TimeSpan.FromTicks(SlowFactor * Math.Max(MinLatency.Ticks, source.Latency.Ticks));
        foreach (var other in _sources)
        {
            if (
                other.IsNear
                && other.Announced <= _availability.Length - Missing + MaxLead
                && other.Latency < slow
                && (other.Requested is null || now - other.RequestedAt < slow)
                && (bits &= ~other.Pieces[word]) == 0
            )
                break;
        }
        return bits;
    }

    private int? FindRarest(PieceSource source, TimeSpan now)
    {
        var (best, fewest, ties, seen) = ((int?)null, int.MaxValue, 0, 0);
        for (var word = _firstOpenWord; word < _wanted.Length && seen < Window; word++)
        {
            for (var bits = _wanted[word] == 0 ? 0 : Candidates(source, word, now); bits != 0; bits &= bits - 1, seen++)
            {
                var piece = (word * 64) + BitOperations.TrailingZeroCount(bits);
                if (_availability[piece] < fewest)
                    (best, fewest, ties) = (piece, _availability[piece], 1);
                else if (_availability[piece] == fewest && _random.Next(++ties) == 0)
                    best = piece;
            }
        }
        return best;
    }

    private int? FindLate(PieceSource source, TimeSpan now)
    {
        var due = now - TimeSpan.FromTicks(LateFactor * ExpectedTicks(source));
        foreach (var other in _sources)
        {
            if (
                other.Requested is { } piece
                && other.RequestedAt < due
                && !Has(_held, piece)
                && Has(source.Pieces, piece)
                && !IsRequestedSince(piece, due)
            )
                return piece;
        }
        return null;
    }

    private bool IsRequestedSince(int piece, TimeSpan since) =>
        _sources.Exists(source => source.Requested == piece && source.RequestedAt >= since);
}
