using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Crux.Overlay;

/// <summary>How a build of fulcrum is started, both for its check and to run the node.</summary>
public static class BuildCommand
{
    /// <summary>All three standard streams are pipes. The build finds this process's .NET runtime, and does not talk to systemd.</summary>
    public static ProcessStartInfo For(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("NOTIFY_SOCKET");
        start.Environment.Remove("WATCHDOG_PID");
        var runtime = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        if (File.Exists(Path.Combine(runtime, "dotnet")))
            start.Environment["DOTNET_ROOT"] = runtime;
        return start;
    }
}
