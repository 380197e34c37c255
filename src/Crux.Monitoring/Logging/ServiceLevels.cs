using System.Runtime.CompilerServices;
using Crux.Services;
using Microsoft.Extensions.Logging;

namespace Crux.Monitoring.Logging;

/// <summary>The log levels set for services. Every node holds them, so they also apply to an instance that starts or moves later.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ServiceLevels : IDisposable
{
    /// <summary>Further ones are refused until one has expired.</summary>
    public const int MaxSettings = 256;

    private readonly Lock _gate = new();
    private readonly MonotonicClock _clock;
    private readonly ITimer _expiry;
    private readonly Latest<List<Setting>> _settings = new([]);
    private readonly List<IReadOnlyList<string>> _followers = [];

    public ServiceLevels(MonotonicClock clock) =>
        (_clock, _expiry) = (
            clock,
            clock.Time.CreateTimer(_ => Update(null), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan)
        );

    /// <exception cref="InvalidOperationException">There are too many.</exception>
    public void Set(string service, string category, LogLevel level, TimeSpan time) =>
        Update(new(service, category, level, _clock.Now() + time));

    /// <summary>The levels for a process with these names. Of two for one category, the newer wins.</summary>
    public IReadOnlyList<(string Category, LogLevel Level, TimeSpan ExpiresIn)> List(IReadOnlyList<string> names) =>
        [
            .. _settings
                .Current.Where(it => names.Any(name => ServiceNames.Matches(it.Service, name)))
                .DistinctBy(it => it.Category)
                .Select(it => (it.Category, it.Level, it.Until - _clock.Now())),
        ];

    public int CountFollowers(string service)
    {
        lock (_gate)
            return _followers.Count(names => names.Any(name => ServiceNames.Matches(service, name)));
    }

    public async IAsyncEnumerable<IReadOnlyList<(string Category, LogLevel Level, TimeSpan ExpiresIn)>> FollowAsync(
        IReadOnlyList<string> names,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        lock (_gate)
            _followers.Add(names);
        try
        {
            await foreach (var _ in _settings.WatchAsync(cancellationToken))
                yield return List(names);
        }
        finally
        {
            lock (_gate)
                _followers.Remove(names);
        }
    }

    public void Dispose() => _expiry.Dispose();

    private void Update(Setting? added)
    {
        lock (_gate)
        {
            var now = _clock.Now();
            var kept = _settings
                .Current.Prepend(added)
                .OfType<Setting>()
                .Where(it => it.Until > now)
                .DistinctBy(it => (it.Service, it.Category.ToUpperInvariant()))
                .ToList();
            _settings.Publish(
                kept.Count <= MaxSettings
                    ? kept
                    : throw new InvalidOperationException(
                        $"{MaxSettings} log levels are set already; wait until one has expired."
                    )
            );
            _expiry.Change(
                kept.Count == 0
                    ? Timeout.InfiniteTimeSpan
                    : kept.Min(it => it.Until - now) + TimeSpan.FromMilliseconds(1),
                Timeout.InfiniteTimeSpan
            );
        }
    }

    private sealed record Setting(string Service, string Category, LogLevel Level, Instant Until);
}
