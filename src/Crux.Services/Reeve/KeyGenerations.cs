using System.Collections.Immutable;

namespace Crux.Services.Reeve;

/// <summary>
/// Says when this node's processes take new keys: once in a period, and when somebody asks. Every key that the node signs carries the
/// generation; whoever sees a newer one takes those from before the oldest no more.
/// </summary>
/// <remarks>Thread-safe. A turn is remembered before anybody hears of it.</remarks>
public sealed class KeyGenerations : IDisposable
{
    /// <summary>Services with a generation of their own; to turn one more turns all.</summary>
    public const int MaxNamed = 256;

    /// <summary>Time between two turns of all keys, unless told otherwise.</summary>
    public static readonly TimeSpan DefaultPeriod = TimeSpan.FromHours(24);

    /// <summary>Where turning must wait (no steward could spread the new keys), it is looked again after this.</summary>
    public static readonly TimeSpan Recheck = TimeSpan.FromMinutes(1);

    /// <summary>Time between two tries of a turn that is owed.</summary>
    public static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(5);

    // Nodes that started together must not turn together: a tenth of the period earlier or later.
    private const double Spread = 0.1;

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _period;
    private readonly Action<KeyBook> _keep;
    private readonly Func<bool> _mayTurn;
    private readonly ITimer _timer;
    private readonly ITimer _retry;
    private readonly Latest<KeyBook> _book;
    // By service, whether at once. Only an operator's bans add to it.
    private readonly Dictionary<string, bool> _owed = [];
    private volatile string? _notKept;

    /// <param name="time">For the schedule.</param>
    /// <param name="period">Time between two turns of all; infinite for none.</param>
    /// <param name="remembered">What was kept before; null where nothing was.</param>
    /// <param name="keep">Keeps a book for the next start; throws an <see cref="IOException"/> where it can't.</param>
    /// <param name="mayTurn">Whether a scheduled turn may happen now.</param>
    public KeyGenerations(TimeProvider time, TimeSpan period, KeyBook? remembered, Action<KeyBook> keep, Func<bool> mayTurn)
    {
        (_time, _period, _keep, _mayTurn) = (time, period, keep, mayTurn);
        _book = new(remembered ?? KeyBook.New(time.GetUtcNow()));
        if (remembered is null)
            KeepFirst();
        _timer = time.CreateTimer(_ => TurnIfDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _retry = time.CreateTimer(_ => TurnOwed(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Generations that nobody turns and nothing remembers: for hosts without a disk of their own.</summary>
    public static KeyGenerations Passing() => new(TimeProvider.System, Timeout.InfiniteTimeSpan, null, _ => { }, () => true);

    /// <summary>What holds now.</summary>
    public KeyBook Current => _book.Current;

    /// <summary>Whose keys they are.</summary>
    public SignedNames SignedFor { get; } = new();

    /// <summary>Why a turn that is due or owed has to wait for the disk, in a sentence; null where none does.</summary>
    public string? NotKept => _notKept;

    /// <summary>Hears of <see cref="NotKept"/> when it begins.</summary>
    public Action<string>? Stuck { get; init; }

    /// <summary>Begins to keep the schedule.</summary>
    public void Start()
    {
        if (_period != Timeout.InfiniteTimeSpan)
            Schedule(UntilDue());
    }

    /// <summary>Whether a turn of a service's keys would be one of everybody's: no more names find room.</summary>
    public bool TurnsAll(string service) => TurnsAll(_book.Current, service);

    /// <summary>Turns a service's keys, or everybody's where none is named.</summary>
    /// <param name="service">A service or client; empty for all.</param>
    /// <param name="atOnce">The keys before count no more; otherwise the last ones do until the next turn.</param>
    /// <param name="mayBeAll">Whether it may be a turn of everybody's: see <see cref="TurnsAll(string)"/>.</param>
    /// <exception cref="IOException">The turn can't be remembered, so there was none.</exception>
    /// <exception cref="InvalidOperationException">It would be one of everybody's, and may not.</exception>
    public KeyGeneration Turn(string service, bool atOnce, bool mayBeAll = true)
    {
        lock (_gate)
        {
            var book = _book.Current;
            if (!mayBeAll && TurnsAll(book, service))
                throw new InvalidOperationException($"The keys of {MaxNamed} names were replaced one by one on this node, and that is the most: have all replaced, as root.");
            var number = book.Highest + 1;
            KeyGeneration Next(KeyGeneration before) => new(number, atOnce ? number : before.Number);
            // Whose keys have come to be of the same generation as everybody's needs no name any more: names are few.
            var next = TurnsAll(book, service)
                ? new KeyBook(
                    Next(book.Others),
                    book.Named.Where(pair => Next(pair.Value) != Next(book.Others)).ToImmutableSortedDictionary(pair => pair.Key, pair => Next(pair.Value), StringComparer.Ordinal),
                    _time.GetUtcNow().ToUnixTimeMilliseconds())
                : book with { Named = book.Named.SetItem(service, Next(book.Of(service))) };
            _keep(next);
            _notKept = null;
            _book.Publish(next);
            return next.Of(service);
        }
    }

    /// <summary>As <see cref="Turn"/>: now, or else as soon as the disk takes it.</summary>
    public void Owe(string service, bool atOnce)
    {
        lock (_gate)
            _owed[service] = atOnce || _owed.GetValueOrDefault(service);
        TurnOwed();
    }

    /// <summary>The book now, and after every turn. A slow reader skips to the newest.</summary>
    public IAsyncEnumerable<KeyBook> WatchAsync(CancellationToken cancellationToken) => _book.WatchAsync(cancellationToken);

    /// <inheritdoc/>
    public void Dispose()
    {
        _timer.Dispose();
        _retry.Dispose();
    }

    private static bool TurnsAll(KeyBook book, string service) => service.Length == 0 || (book.Named.Count >= MaxNamed && !book.Named.ContainsKey(service));

    // Unkept, the next start begins another one with higher numbers, and the processes take new keys once more: no reason to stay away from the flock.
    private void KeepFirst()
    {
        try
        {
            _keep(_book.Current);
        }
        catch (IOException)
        {
        }
    }

    private void TurnIfDue()
    {
        lock (_gate)
            Schedule(_mayTurn() && TryTurn("", atOnce: false) ? _period * (1 - Spread + (2 * Spread * Random.Shared.NextDouble())) : Recheck);
    }

    private void TurnOwed()
    {
        lock (_gate)
        {
            foreach (var (service, atOnce) in _owed)
            {
                if (!TryTurn(service, atOnce))
                {
                    _retry.Change(RetryPeriod, Timeout.InfiniteTimeSpan);
                    return;
                }
                _owed.Remove(service);
            }
        }
    }

    private bool TryTurn(string service, bool atOnce)
    {
        try
        {
            Turn(service, atOnce);
            return true;
        }
        catch (IOException refused)
        {
            var why = $"Processes of this node get no new keys, for that can't be written down: {refused.Message.TrimEnd('.')}.";
            if (_notKept is null)
                Stuck?.Invoke(why);
            _notKept = why;
            return false;
        }
    }

    // The wall clock only says how long ago the last turn was: one that is wrong makes the next come early or late, by a period at most.
    private TimeSpan UntilDue()
    {
        var since = _time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(_book.Current.TurnedUnixMs);
        var left = since < TimeSpan.Zero ? _period : since > _period ? TimeSpan.Zero : _period - since;
        return left + (_period * (Spread * Random.Shared.NextDouble()));
    }

    private void Schedule(TimeSpan after) => _timer.Change(after, Timeout.InfiniteTimeSpan);
}
