using System.Net.Sockets;
using Crux.Monitoring;
using Crux.Node;
using Crux.Picket.Dns;
using Crux.Picket.Hosting;

namespace Crux.Daemon.Check;

/// <summary>The settings that the node's systems judge only as they start. It runs their own code, so the messages are the daemon's.</summary>
internal static class SystemsCheck
{
    private const string Check = "configuration";

    /// <summary>Only the problems.</summary>
    public static IEnumerable<Finding> Look(CruxNodeOptions options)
    {
        Action[] checks =
        [
            () => PicketSystem.CheckSettings(options),
            () => DnsSystem.CheckSettings(options),
            () => MonitorSystem.CheckSettings(options, Environment.GetEnvironmentVariable),
        ];
        return checks.Select(Try).OfType<Finding>();
    }

    private static Finding? Try(Action check)
    {
        try
        {
            check();
            return null;
        }
        catch (NodeStartException problem)
        {
            // A drop-in of the unit may let the daemon use a low port that this user can't.
            return problem.InnerException is SocketException { SocketErrorCode: SocketError.AccessDenied }
                ? Finding.Warn(Check, problem.Message)
                : Finding.Fail(Check, problem.Message);
        }
    }
}
