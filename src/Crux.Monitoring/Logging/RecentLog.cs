using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Crux.Monitoring.Logging;

/// <summary>Keeps the daemon's last log lines for <c>crux bundle</c>.</summary>
public sealed class RecentLog : ILoggerProvider
{
    /// <summary>Older lines are dropped, and longer ones cut.</summary>
    private const int MaxLines = 1_000,
        MaxLength = 4_000;

    private readonly ConcurrentQueue<string> _lines = [];

    internal IEnumerable<string> Lines => _lines;

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Writer(_lines, categoryName);

    /// <inheritdoc/>
    public void Dispose() => _lines.Clear();

    private sealed class Writer(ConcurrentQueue<string> lines, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        // At lower levels the web server logs URLs, and those of S3 can carry a signature.
        public bool IsEnabled(LogLevel logLevel) =>
            logLevel >= LogLevel.Warning || category.StartsWith("Crux.", StringComparison.Ordinal);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!IsEnabled(logLevel))
                return;
            var line =
                $"{DateTime.UtcNow:O} {logLevel} {category}[{eventId.Id}] {formatter(state, exception)} {exception}".TrimEnd();
            lines.Enqueue(line[..Math.Min(line.Length, MaxLength)]);
            if (lines.Count > MaxLines)
                lines.TryDequeue(out _);
        }
    }
}
