using System.ComponentModel;
using System.Diagnostics;

namespace Crux.Daemon.Tour;

/// <summary>Runs <c>crux dashboard</c> for a flock that is kept. That also ends by itself when nobody reads its output.</summary>
internal sealed class TourDashboard(Process crux) : IDisposable
{
    /// <summary>Shows the link. Null if <c>crux</c> can't be started.</summary>
    public static async Task<TourDashboard?> StartAsync(string program, TourFlock flock, Story story)
    {
        try
        {
            var crux = Process.Start(
                new ProcessStartInfo(program, ["dashboard", "--socket", flock.Up.First().Socket, "--timeout", "20s"])
                {
                    RedirectStandardOutput = true,
                }
            )!;
            // A sentence, and then the link.
            for (var count = 0; count < 2 && await crux.StandardOutput.ReadLineAsync() is { } line; count++)
                story.Raw(line);
            return new(crux);
        }
        catch (Win32Exception)
        {
            story.Say("For a web page of this flock, run 'crux dashboard' there.");
            return null;
        }
    }

    public void Dispose()
    {
        // SIGKILL would leave the runtime's diagnostic sockets in the temporary folder.
        crux.StandardOutput.Close();
        if (!crux.WaitForExit(TimeSpan.FromSeconds(5)))
            crux.Kill();
        crux.Dispose();
    }
}
