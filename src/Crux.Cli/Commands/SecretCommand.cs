using System.CommandLine;
using Crux.Cli.Manifests;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux secret new</c>: makes a flock. Needs no node.</summary>
internal static class SecretCommand
{
    private const string DefaultName = "flock";

    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("secret", "Manages the secret that a flock's machines share, and the secrets of applications.")
    {
        CreateNew(terminal, options),
        SecretReplaceCommand.Create(terminal, options),
        SecretCommands.CreateSet(terminal, options),
        SecretCommands.CreateAllow(terminal, options),
        SecretCommands.CreateUnlock(terminal, options),
    };

    private static TaughtCommand CreateNew(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "What the flock is called", DefaultValueFactory = _ => DefaultName };
        
        var folder = OutOption.Folder();
        var command = new TaughtCommand("new", "Creates the flock file for every machine, and the root operator key that you keep.")
        {
            Examples = [("crux secret new prod", "prod.flock and prod.operator, here"), ("crux secret new prod --out ~/keys", "somewhere safe")],
        };
        command.Add(name);
        command.Add(folder);
        command.Reads(terminal, options, values => new NewKeyFiles(CheckName(values.Get(name)!), values.GetNonEmpty(folder)!))
            .WithoutNode().Answers(FlockSecret.CreateAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, NewKeyFiles _, SecretJson made)
    {
        var (name, flockPath, keyPath, fingerprint) = made;
                terminal.Out.WriteLine($"{new Cell(flockPath, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"for every machine's image (fingerprint {fingerprint}). Any machine that has it can join.");
                terminal.Out.WriteLine($"{new Cell(keyPath, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), "stays with you, off the machines, with a copy in a safe. It signs what changes trust.");
                terminal.Out.WriteLine();
                terminal.Out.WriteLine("Next, on each machine where fulcrum is installed, as root:");
                terminal.Out.WriteLine($"  fulcrum join {Path.GetFileName(flockPath)}");
                terminal.Out.WriteLine("Or by hand, as any user:");
                terminal.Out.WriteLine($"  fulcrum run --flock {name} --bloc hall1 --flock-file {Path.GetFileName(flockPath)} --state ./state --socket ./reeve.sock");
    }

    private static string CheckName(string name) =>
        NameRules.Holds(name) ? name : throw Values.Misuse($"'{name}' is no name for a flock: it needs {NameRules.InWords}.");
}
