using Microsoft.Extensions.Logging;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>The log lines of alerts. Event ids 6850 to 6859.</summary>
internal sealed partial class AlertReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Alerts");

    [LoggerMessage(
        EventId = 6850,
        Level = LogLevel.Information,
        Message = "Told {Receiver} of {Raised} new alerts and {Ended} that are over."
    )]
    public partial void AlertSent(string receiver, int raised, int ended);

    [LoggerMessage(
        EventId = 6851,
        Level = LogLevel.Warning,
        Message = "A message to {Receiver} was not delivered, and will be tried again. {Failure}"
    )]
    public partial void AlertNotSent(string receiver, string failure);

    [LoggerMessage(
        EventId = 6852,
        Level = LogLevel.Warning,
        Message = "The receivers of alerts can't be kept in {Path}, so after a restart this node sends none until it reaches the store: {Problem}"
    )]
    public partial void ReceiversNotKept(string path, string problem);

    [LoggerMessage(EventId = 6853, Level = LogLevel.Error, Message = "A look for alerts has failed, and is repeated.")]
    public partial void LookFailed(Exception problem);
}
