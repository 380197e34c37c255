using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Node.Security;

namespace Crux.Cli.Commands;

/// <summary><c>crux secret new</c>: makes a flock. Needs no node.</summary>
internal static class SecretCommand
{
    private const string DefaultName = "flock";

    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("secret", "Manages the secret that a flock's machines share, and the secrets of applications.")
    {
        CreateNew(terminal, options),
        SecretReplaceCommand.Create(terminal, options),
        Manifests.SecretCommands.CreateSet(terminal, options),
        Manifests.SecretCommands.CreateAllow(terminal, options),
        Manifests.SecretCommands.CreateUnlock(terminal, options),
    };

    private static TaughtCommand CreateNew(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "What the flock is called", DefaultValueFactory = _ => DefaultName };
        name.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string>() is { } given && !NameRules.Holds(given))
                result.AddError($"'{given}' is no name for a flock: it needs {NameRules.InWords}.");
        });
        var folder = OutOption.Folder();
        var command = new TaughtCommand("new", "Creates the flock file for every machine, and the root operator key that you keep.")
        {
            Examples = [("crux secret new prod", "prod.flock and prod.operator, here"), ("crux secret new prod --out ~/keys", "somewhere safe")],
        };
        command.Add(name);
        command.Add(folder);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.GuardAsync(_ => Task.FromResult(Make(run, parsed.GetValue(name)!, parsed.GetValue(folder)!)), token);
        });
        return command;
    }

    private static int Make(CommandRun run, string name, string folder)
    {
        var (flockPath, keyPath) = (Path.GetFullPath(Path.Combine(folder, $"{name}.flock")), Path.GetFullPath(Path.Combine(folder, $"{name}.operator")));
        if (!Directory.Exists(folder))
            throw new Failure(ExitCode.Refused, $"There is no folder {Path.GetFullPath(folder)}. Make it with 'mkdir -m 700 -p {folder}'.");
        // Both are looked for first: a pair of which one half is old opens nothing.
        foreach (var path in new[] { flockPath, keyPath })
        {
            if (Path.Exists(path))
                throw new Failure(ExitCode.Refused, $"{path} is there already, and is not overwritten: a lost secret locks its flock out. Choose another NAME, or move it away.");
        }
        using var key = OperatorKey.Create();
        var flock = FlockFile.Create(key.PublicKey);
        var isKeyMine = false;
        try
        {
            key.Write(keyPath);
            isKeyMine = true;
            flock.Write(flockPath);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Half a pair would stand in the way of the next try. But a key that was in the way is of another who came in the same moment, and its only copy.
            if (isKeyMine)
                File.Delete(keyPath);
            throw new Failure(ExitCode.Refused, $"The files can't be written to {Path.GetFullPath(folder)}: {problem.Message} Name another folder with --out.");
        }
        run.Answer(
            () => new SecretJson(name, flockPath, keyPath, flock.Fingerprint),
            terminal =>
            {
                terminal.Out.WriteLine($"{new Cell(flockPath, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"for every machine's image (fingerprint {flock.Fingerprint}). Any machine that has it can join.");
                terminal.Out.WriteLine($"{new Cell(keyPath, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), "stays with you, off the machines, with a copy in a safe. It signs what changes trust.");
                terminal.Out.WriteLine();
                terminal.Out.WriteLine("Next, on each machine where fulcrum is installed, as root:");
                terminal.Out.WriteLine($"  fulcrum join {Path.GetFileName(flockPath)}");
                terminal.Out.WriteLine("Or by hand, as any user:");
                terminal.Out.WriteLine($"  fulcrum run --flock {name} --bloc hall1 --flock-file {Path.GetFileName(flockPath)} --state ./state --socket ./reeve.sock");
            });
        return ExitCode.Ok;
    }
}
