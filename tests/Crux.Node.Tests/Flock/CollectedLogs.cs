using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Tests.Flock;

/// <summary>Keeps log lines for a test to look at: level, event id, message.</summary>
internal sealed class CollectedLogs : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyCollection<string> Lines => _lines;

    /// <summary>Called with the category by whoever asks for a logger: a test can hold a part up there, or break it, while it is made.</summary>
    public Action<string>? Asked { get; init; }

    public ILogger CreateLogger(string categoryName)
    {
        Asked?.Invoke(categoryName);
        return this;
    }

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue($"{logLevel} {eventId.Id} {formatter(state, exception)}");

    public void Dispose()
    {
    }
}
