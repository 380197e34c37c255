using Microsoft.Extensions.Logging;

namespace Crux.Backups;

/// <summary>What backups write to the daemon's log.</summary>
internal sealed partial class BackupReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Backups");

    [LoggerMessage(EventId = 7601, Level = LogLevel.Information, Message = "{Subject} has the new snapshot {Id}.")]
    public partial void Taken(string subject, string id);

    [LoggerMessage(EventId = 7602, Level = LogLevel.Warning, Message = "The backup of {Part} failed. {Reason}")]
    public partial void Failed(string part, string reason);

    [LoggerMessage(
        EventId = 7603,
        Level = LogLevel.Information,
        Message = "{Operator} restores the snapshot {Id} as {Owner}."
    )]
    public partial void Restoring(string @operator, string id, string owner);

    [LoggerMessage(
        EventId = 7604,
        Level = LogLevel.Warning,
        Message = "The restore of {Owner} is not finished, and is tried again. {Reason}"
    )]
    public partial void Unfinished(string owner, string reason);
}
