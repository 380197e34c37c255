using Microsoft.Extensions.Logging;

namespace Crux.Monitoring;

/// <summary>Monitoring's log lines. Event ids 6800 to 6899.</summary>
internal sealed partial class MonitorReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Monitoring");

    [LoggerMessage(
        EventId = 6800,
        Level = LogLevel.Information,
        Message = "Serving metrics at http://{Address}/metrics."
    )]
    public partial void Serving(System.Net.IPEndPoint address);

    [LoggerMessage(
        EventId = 6801,
        Level = LogLevel.Error,
        Message = "Telemetry is off, because it could not start: {Problem} Check the OTEL_* variables."
    )]
    public partial void TelemetryFailed(string problem);

    [LoggerMessage(
        EventId = 6802,
        Level = LogLevel.Warning,
        Message = "The event history in {Path} can't be read or written: {Problem}"
    )]
    public partial void HistoryProblem(string path, string problem);

    [LoggerMessage(EventId = 6803, Level = LogLevel.Debug, Message = "Answering a survey about {Topic}.")]
    public partial void Answering(Topic topic);

    [LoggerMessage(
        EventId = 6804,
        Level = LogLevel.Warning,
        Message = "The services' last hour in {Path} can't be read or written: {Problem}"
    )]
    public partial void UsageHistoryProblem(string path, string problem);
}
