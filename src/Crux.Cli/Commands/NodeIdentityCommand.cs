using System.CommandLine;
using Crux.Cli.Json;
using Crux.Node.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux node new-identity</c>: the cure for a copied disk. Needs no node, and none that runs.</summary>
internal static class NodeIdentityCommand
{
    private const string DefaultState = "/var/lib/crux";
    private const string KeyFile = "node.key";

    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var state = new Option<string>("--state") { Description = "The state directory that fulcrum is given", HelpName = "DIRECTORY", DefaultValueFactory = _ => DefaultState };
        var command = new TaughtCommand("new-identity", "Gives this machine a new node identity at its next start. Use it after cloning a disk.")
        {
            Examples = [("systemctl stop fulcrum; crux node new-identity; systemctl start fulcrum", "on the copy")],
        };
        command.Add(state);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.GuardAsync(stop => RenewAsync(run, parsed.GetValue(state)!, stop), token);
        });
        return command;
    }

    private static async Task<int> RenewAsync(CommandRun run, string state, CancellationToken cancellationToken)
    {
        var path = Path.Combine(state, KeyFile);
        if (await AnswersAsync(run, cancellationToken))
            throw new Failure(ExitCode.Refused, $"A node answers at {run.SocketPath}: it would keep its identity. Stop it first with 'systemctl stop fulcrum'.");
        var aside = $"{path}.replaced";
        try
        {
            // Not File.Exists: that says no of what one may not look at.
            File.GetAttributes(path);
            if (FlockStore.IsInUse(state))
                throw new Failure(ExitCode.Refused, $"A fulcrum runs with the state in {state}: it would keep its identity. Stop it first with 'systemctl stop fulcrum'.");
            for (var i = 1; File.Exists(aside); i++)
                aside = $"{path}.replaced-{i}";
            File.Move(path, aside);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new Failure(ExitCode.Refused, $"There is no node key at {path}: fulcrum makes one at its next start. If it keeps its state elsewhere, name that with --state.");
        }
        catch (UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"You may not change {state}. Run it with sudo.");
        }
        run.Answer(() => new NewIdentityJson(aside), terminal => terminal.Out.WriteLine($"The key is now {aside}. At its next start fulcrum takes a new identity; approve it if admission needs approval."));
        run.Warn($"On a cloned disk, the original machine still uses that key: 'shred -u {aside}' once this machine is back in its flock.");
        return ExitCode.Ok;
    }

    private static async Task<bool> AnswersAsync(CommandRun run, CancellationToken cancellationToken)
    {
        try
        {
            (await NodeSocket.ConnectAsync(run.SocketPath, run.Timeout, cancellationToken)).Dispose();
            return true;
        }
        catch (Failure)
        {
            return false;
        }
    }
}
