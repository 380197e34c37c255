using System.CommandLine;
using System.CommandLine.Invocation;
using Crux.Daemon;
using Crux.Daemon.Check;
using Crux.Daemon.Instances;
using Crux.Daemon.Join;
using Crux.Daemon.Overlay;
using Crux.Daemon.Packaging;
using Crux.Daemon.Run;
using Crux.Daemon.Tour;
using Crux.Launcher.Commands;
using Crux.Plumbing;

// Only the launcher starts this, so it has no help.
if (args is [CopyProgram.Verb, var copy])
    return CopyProgram.Run(copy);

var root = new RootCommand(
    """
    The daemon that makes this machine a node of a flock.

    Nodes that share a flock file, a bloc and a flock name find each other by themselves: there is no seed list.

      crux secret new mill                 makes mill.flock; put it on every machine, mode 0600
      fulcrum join mill.flock              sets up and starts the installed service; or without it:
      fulcrum check --flock mill --bloc hall1 --flock-file mill.flock
      fulcrum run   --flock mill --bloc hall1 --flock-file mill.flock
      fulcrum up                           runs a demonstration flock on this machine

    Settings come from appsettings.json, then CRUX__* in the environment, then flags; the later one wins:
      "Crux": { "FlockFile": "..." }  =  CRUX__FLOCKFILE=...  =  --flock-file ...

    Exit codes: 0 all is well; 1 something broke while it ran; 2 the command line can't be read;
    3 it can't start as configured, or a check fails; 130, 143 ended at once by a second signal.
    """);
if (Parts.IsLauncher)
{
    RunningBuild.ImageDirectory = Path.GetFullPath("..", AppContext.BaseDirectory);
    root.Add(LauncherCommand.Create());
}
else
{
    root.Add(RunCommand.Create());
    root.Add(InitCommand.Create());
    root.Add(JoinCommand.Create());
    root.Add(CheckCommand.Create());
    root.Add(UpCommand.Create());
    root.Add(LauncherCommand.Create());
    root.Add(GatewayCommand.Create());
    root.Add(PluginHostCommand.Create());
    root.Add(OverlayInfoCommand.Create());
}
var parsed = root.Parse(args);
// One mistake is a sentence or two, and no page of help; and the name of a C# type helps nobody.
if (parsed.Errors is [{ Message: var mistake }, ..] && mistake.IndexOf(" as expected type ", StringComparison.Ordinal) is > 0 and var end)
{
    await Console.Error.WriteLineAsync($"fulcrum: {mistake[..end]}. See 'fulcrum {parsed.CommandResult.Command.Name} --help'.");
    return ExitCode.Usage;
}
if (parsed.Action is ParseErrorAction wrong)
    wrong.ShowHelp = false;
// Before the signals are taken, so that none is lost.
if (Parts.FolderFor(parsed.CommandResult.Command.Name) is { } part)
{
    Console.Error.WriteLine(Parts.HandOver(part));
    return ExitCode.Refused;
}
using var signals = new Signals();
// Signals are ours: a drain takes as long as it takes, and a second signal ends it.
var exit = await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null }, signals.Asked);
return parsed.Errors.Count > 0 ? ExitCode.Usage : exit;
