using Microsoft.Extensions.Logging;

namespace Crux.Daemon.Overlay;

/// <summary>The supervisor's log: events 6550-6599.</summary>
internal sealed partial class SupervisorReporter(ILogger logger)
{
    [LoggerMessage(EventId = 6551, Level = LogLevel.Information, Message = "Starting {Build} from {Program}.")]
    public partial void Starting(string build, string program);

    [LoggerMessage(EventId = 6552, Level = LogLevel.Warning, Message = "{Build} {Why}, and is started again.")]
    public partial void Restarting(string build, string why);

    [LoggerMessage(EventId = 6553, Level = LogLevel.Error, Message = "{Build} {Why}. Going back to {Previous}.")]
    public partial void GoingBack(string build, string why, string previous);

    [LoggerMessage(
        EventId = 6554,
        Level = LogLevel.Warning,
        Message = "The choice of build can't be stored: {Problem}"
    )]
    public partial void NotStored(string problem);
}
