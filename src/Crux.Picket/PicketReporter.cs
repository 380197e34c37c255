using Crux.Contracts.Instances;
using Microsoft.Extensions.Logging;

namespace Crux.Picket;

/// <summary>Picket's log lines. Event ids 6100 to 6199, and 6600 to 6699.</summary>
public sealed partial class PicketReporter(ILogger logger)
{
    [LoggerMessage(EventId = 6100, Level = LogLevel.Information, Message = "Started a launcher in {Folder}.")]
    public partial void LauncherStarted(string folder);

    [LoggerMessage(
        EventId = 6101,
        Level = LogLevel.Warning,
        Message = "Lost the connection to the launcher. Instances keep running."
    )]
    public partial void LauncherLost();

    [LoggerMessage(
        EventId = 6102,
        Level = LogLevel.Error,
        Message = "Instances can't be started or stopped: {Problem}"
    )]
    public partial void LauncherUnreachable(string problem);

    [LoggerMessage(
        EventId = 6103,
        Level = LogLevel.Information,
        Message = "Instance {Id} is {Phase} (pid {Pid}). {Reason}"
    )]
    public partial void PhaseChanged(string id, InstancePhase phase, int pid, string reason);

    [LoggerMessage(EventId = 6104, Level = LogLevel.Warning, Message = "Instance {Id} was not registered: {Problem}")]
    public partial void NotRegistered(string id, string problem);

    [LoggerMessage(EventId = 6600, Level = LogLevel.Warning, Message = "The files of {Id} were not updated: {Problem}")]
    public partial void NotRendered(string id, string problem);

    [LoggerMessage(
        EventId = 6601,
        Level = LogLevel.Warning,
        Message = "A connection to {Address} was refused: {Problem}"
    )]
    public partial void NotConnected(string address, string problem);

    [LoggerMessage(EventId = 6602, Level = LogLevel.Warning, Message = "{Problem}")]
    public partial void NetworkTrouble(string problem);
}
