using System.CommandLine;
using Crux.Daemon.Packaging;
using Crux.Node;

namespace Crux.Daemon.Tour;

/// <summary><c>fulcrum up</c>: a whole flock in one process, and the story of what it does.</summary>
internal static class UpCommand
{
    private const int HangUp = 1;
    private const int Interrupt = 2;

    public static Command Create()
    {
        var nodes = new Option<int>("--nodes", "-n")
        {
            Description = $"How many nodes, {UpOptions.FewestNodes} to {UpOptions.MostNodes}. Below {UpOptions.FewestForLosingTheLeader} the loss of the leader is left out.",
            HelpName = "N",
            DefaultValueFactory = _ => 5,
        };
        nodes.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && int.TryParse(result.Tokens[0].Value, out var n) && n is < UpOptions.FewestNodes or > UpOptions.MostNodes)
                result.AddError($"--nodes takes {UpOptions.FewestNodes} to {UpOptions.MostNodes}; for more, run 'fulcrum run' on machines of their own.");
        });
        var keep = new Option<bool>("--keep") { Description = "Stay up after the last act, and print how to use crux against this flock. Ctrl-C ends it." };
        var json = new Option<bool>("--json") { Description = "Print the summary as one JSON object on the last line." };
        var samples = new Option<DirectoryInfo?>("--samples") { Description = "Publish and run the builds galumph2_3 and galumph2_4 in this folder, as ./try does.", HelpName = "DIRECTORY" };
        var crux = new Option<FileInfo?>("--crux") { Description = "The crux that the tour runs. Default: the one on PATH.", HelpName = "PATH" };

        var command = new Command(
            "up",
            "Start a flock in this one process, each node on its own loopback address, and show what it does: nodes find each other and "
            + "elect a leader, a service registers, a client follows it to its next version, the leader is lost, and the calls go on.")
        {
            nodes, keep, json, samples, crux,
        };
        if (Parts.IsNative)
            return command;
        command.SetAction((parsed, cancel) => RunAsync(
            new UpOptions(parsed.GetValue(nodes), parsed.GetValue(keep), parsed.GetValue(json))
            {
                Samples = parsed.GetValue(samples)?.FullName ?? (File.Exists(UpOptions.PackagedSamples) ? UpOptions.PackagedSamples : null),
                Crux = parsed.GetValue(crux)?.FullName ?? "crux",
            },
            cancel));
        return command;
    }

    private static async Task<int> RunAsync(UpOptions options, CancellationToken cancel)
    {
        try
        {
            return await PlayAsync(options, cancel);
        }
        catch (IOException)
        {
            // Not even why it ends can be said: the terminal was closed.
            return ExitCode.Signalled + HangUp;
        }
    }

    private static async Task<int> PlayAsync(UpOptions options, CancellationToken cancel)
    {
        var story = new Story();
        try
        {
            // 'dotnet tool install' lets only the owner run fulcrum, and under root a plugin has a uid of its own.
            if (options.Samples == UpOptions.PackagedSamples && Environment.IsPrivilegedProcess && new FileInfo(Environment.ProcessPath!) is var self && !self.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
                self.UnixFileMode |= UnixFileMode.OtherExecute;
            await using var tour = new Tour(options, story);
            var summary = await tour.RunAsync(cancel);
            return summary.Ok ? ExitCode.Ok : ExitCode.Broken;
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            story.Say("Stopped. Nothing is left behind.");
            return ExitCode.Signalled + Interrupt;
        }
        catch (Exception problem) when (problem is NodeStartException or IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"fulcrum: The tour can't go on: {problem.Message.Split('\n')[0].TrimEnd()} It puts its files into {Path.GetTempPath()} (TMPDIR names another place), and needs port 23123 on loopback.", CancellationToken.None);
            return ExitCode.Refused;
        }
    }
}
