using System.Net.Sockets;
using Crux.Node;
using Crux.Node.Confab;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace Crux.Daemon.Run;

/// <summary>Tells the log and systemd how the node stands. Event ids 5100 to 5199.</summary>
internal sealed partial class RunReporter(ILogger logger, ISystemdNotifier systemd)
{
    public void UnknownKeys(IReadOnlyList<string> keys)
    {
        if (keys.Count > 0)
            LogUnknownKeys(string.Join(", ", keys));
    }

    public void Ready(CruxNode node)
    {
        LogReady(node.Id, node.Address, node.SocketPath);
        Tell(ServiceState.Ready);
        Tell(new ServiceState($"STATUS=Serving on {node.SocketPath}; 'crux boot' tells how the start-up stands."));
    }

    public void Alive() => Tell(new ServiceState("WATCHDOG=1"));

    public void Hangs() => LogHangs();

    // What the machine did to the node is no defect, and needs no stack trace.
    public void Failed(Exception cause) => LogFailed(cause is ConfabException or IOException ? null : cause, cause.Message);

    public void Stopping()
    {
        LogStopping();
        Tell(ServiceState.Stopping);
    }

    public void Stopped() => LogStopped();

    public void Tell(ServiceState state)
    {
        try
        {
            if (systemd.IsEnabled)
                systemd.Notify(state);
        }
        catch (SocketException refused)
        {
            // The watchdog's pings come from a timer, where this would end the process. Whether too many were missed is for systemd to say.
            LogUntold(state, refused.Message);
        }
    }

    [LoggerMessage(EventId = 5101, Level = LogLevel.Information, Message = "Node {Node} serves on {Address} and {Socket}.")]
    private partial void LogReady(NodeId node, NetAddress address, string socket);

    [LoggerMessage(EventId = 5102, Level = LogLevel.Information, Message = "Leaving the flock.")]
    private partial void LogStopping();

    [LoggerMessage(EventId = 5103, Level = LogLevel.Information, Message = "Gone.")]
    private partial void LogStopped();

    [LoggerMessage(EventId = 5104, Level = LogLevel.Error, Message = "The flock's loop hangs: watchdog notifications have stopped, so systemd will restart this service.")]
    private partial void LogHangs();

    [LoggerMessage(EventId = 5105, Level = LogLevel.Warning, Message = "Nobody reads these settings; are they typing errors? {Keys}")]
    private partial void LogUnknownKeys(string keys);

    [LoggerMessage(EventId = 5106, Level = LogLevel.Warning, Message = "systemd could not be told {State}: {Why}")]
    private partial void LogUntold(ServiceState state, string why);

    [LoggerMessage(EventId = 5107, Level = LogLevel.Critical, Message = "The node can't go on: {Why}")]
    private partial void LogFailed(Exception? defect, string why);
}
