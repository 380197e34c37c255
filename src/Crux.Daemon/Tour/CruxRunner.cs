using System.ComponentModel;
using System.Diagnostics;
using Crux.Plumbing;

namespace Crux.Daemon.Tour;

/// <summary>Runs the real <c>crux</c> against the tour's flock, as an operator would.</summary>
internal sealed class CruxRunner(string program, TourFlock flock, Story story)
{
    /// <summary>Shows the command and its output.</summary>
    public async Task ShowAsync(CancellationToken cancel, params string[] arguments)
    {
        story.Say($"$ crux {string.Join(' ', arguments)}");
        story.Quote(await RunAsync(cancel, arguments));
    }

    /// <summary>The same for a command that must exit with 1.</summary>
    public async Task ShowFailureAsync(CancellationToken cancel, params string[] arguments)
    {
        story.Say($"$ crux {string.Join(' ', arguments)}");
        story.Quote(await RunAsync(expected: 1, arguments, cancel));
    }

    /// <summary>Returns the command's output.</summary>
    /// <exception cref="TourBrokeException">It failed.</exception>
    public Task<string> RunAsync(CancellationToken cancel, params string[] arguments) =>
        RunAsync(expected: 0, arguments, cancel);

    private async Task<string> RunAsync(int expected, string[] arguments, CancellationToken cancel)
    {
        var info = new ProcessStartInfo(
            program,
            [
                "--socket",
                flock.Up.Last().Socket,
                "--operator-key",
                flock.OperatorKeyPath,
                "--timeout",
                "60s",
                .. arguments,
            ]
        )
        {
            WorkingDirectory = flock.Directory,
        };
        try
        {
            var crux = await ChildProcess.RunAsync(info, cancel);
            return crux.ExitCode == expected
                ? crux.Output
                : throw new TourBrokeException(
                    $"'crux {arguments[0]}' ended with {crux.ExitCode}: {crux.Output} {crux.Errors}"
                );
        }
        catch (Win32Exception problem)
        {
            throw new TourBrokeException(
                $"crux can't be started; put it on PATH, or name it with --crux. {problem.Message}"
            );
        }
    }
}
