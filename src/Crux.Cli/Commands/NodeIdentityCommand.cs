using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux node new-identity</c>: the cure for a copied disk. Needs no node, and none that runs.</summary>
internal static class NodeIdentityCommand
{
    private const string DefaultState = "/var/lib/crux";
    

    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var state = new Option<string>("--state") { Description = "The state directory that fulcrum is given", HelpName = "DIRECTORY", DefaultValueFactory = _ => DefaultState };
        var command = new TaughtCommand("new-identity", "Gives this machine a new node identity at its next start. Use it after cloning a disk.")
        {
            Examples = [("systemctl stop fulcrum; crux node new-identity; systemctl start fulcrum", "on the copy")],
        };
        command.Add(state);
        command.Reads(terminal, options, values => values.Get(state)!)
            .WithoutNode().Answers(IdentityRenewal.RenewAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, string _, NewIdentityJson answer) =>
        terminal.Out.WriteLine($"The key is now {answer.Aside}. At its next start fulcrum takes a new identity; approve it if admission needs approval.");
}
