using System.Diagnostics;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>Times the commands of an engine. The kernel says when the containers run, so neither engine's own report counts.</summary>
internal static class ComposeRuns
{
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public static async Task FinishAsync(LabProcess command, CancellationToken cancellationToken)
    {
        if (await command.WaitForExitAsync(PlacementContest.Limit, cancellationToken) != 0)
            throw new InvalidOperationException(command.Story);
    }

    /// <summary>The milliseconds until a command has returned.</summary>
    public static async Task<double> TimeAsync(Func<LabProcess> start, CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        await FinishAsync(start(), cancellationToken);
        return watch.Elapsed.TotalMilliseconds;
    }

    /// <summary>Brings a project up, and returns the milliseconds until the programs of all its containers run.</summary>
    public static async Task<double> TimeStartAsync(
        IComposeEngine engine,
        string file,
        int containers,
        CancellationToken cancellationToken
    )
    {
        var known = ProcessTable.ListPids().ToHashSet();
        // A look costs more with more containers, and a long start needs no exact end.
        var period = TimeSpan.FromMilliseconds(containers);
        var watch = Stopwatch.StartNew();
        var command = engine.Up(file, waits: false);
        var elapsed = await WatchThread.RunAsync(() =>
        {
            for (var running = 0; ; cancellationToken.WaitHandle.WaitOne(period))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var started = ProcessTable.ListPids().Where(pid => !known.Contains(pid) && IsContainer(pid)).ToList();
                known.UnionWith(started);
                running += started.Count;
                if (running >= containers)
                    return watch.Elapsed;
                if (watch.Elapsed > PlacementContest.Limit || command is { HasExited: true, ExitCode: not 0 })
                    throw new InvalidOperationException($"{running} of {containers} containers run.\n{command.Story}");
            }
        });
        await FinishAsync(command, cancellationToken);
        return elapsed.TotalMilliseconds;
    }

    public static bool IsContainer(int pid) => ProcessTable.CommandOf(pid).SequenceEqual(ComposeProjects.Command);
}
