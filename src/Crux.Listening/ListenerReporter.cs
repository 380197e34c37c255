using System.Net;
using Microsoft.Extensions.Logging;

namespace Crux.Listening;

/// <summary>What one listener says, from the loop that accepts. Events 5201 to 5299.</summary>
internal sealed partial class ListenerReporter(ILogger logger, TimeProvider time)
{
    /// <summary>A stranger decides how often a port is full, and must not decide how long the log is.</summary>
    public static readonly TimeSpan TellingPause = TimeSpan.FromMinutes(1);

    private long? _toldAt;

    public void Full(EndPoint at, int places)
    {
        if (_toldAt is { } last && time.GetElapsedTime(last) < TellingPause)
            return;
        _toldAt = time.GetTimestamp();
        LogFull(at, places);
    }

    [LoggerMessage(EventId = 5201, Level = LogLevel.Warning, Message = "New connections to {Address} wait: {Places} are open, and this process takes no more. 'ss -tnxp' shows whose they are; if they are honest, let it open more files (LimitNOFILE).")]
    private partial void LogFull(EndPoint address, int places);
}
