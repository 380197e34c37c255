using Crux.Services.Operator;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Bootstrap;

/// <summary>Watches whether the node's Unix socket still has its name. Event id 4110.</summary>
/// <remarks>
/// One that was removed goes on listening, and nobody can connect: the flock has a member that no service and no operator reaches. The node does not
/// make it again, for its directory may be gone too, and is systemd's to make.
/// </remarks>
internal sealed partial class SocketWatch(string path, TimeProvider time, ILogger logger, OperatorEvents events)
{
    /// <summary>Time between two looks.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Ends when <paramref name="stopping"/> says so.</summary>
    /// <exception cref="IOException">The socket is gone, and people were told.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Period, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping))
            {
                // A node that stops removes it itself.
                if (File.Exists(path) || stopping.IsCancellationRequested)
                    continue;
                var told = $"The socket {path} was removed, and no process of this machine can connect any more: the node ends. Started again, it makes another.";
                LogGone(told);
                events.Publish("alarm", told);
                throw new IOException(told);
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    [LoggerMessage(EventId = 4110, Level = LogLevel.Error, Message = "{Told}")]
    private partial void LogGone(string told);
}
