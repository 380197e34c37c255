using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux node admission</c>: whether the flock file suffices to be let in, and who is a member where it does not.</summary>
internal static class NodeAdmissionCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var mode = new Argument<string>("MODE") { Description = "open: the flock file suffices; approve: the operator approves each node" };
        mode.CompletionSources.Add("open", "approve");
        var expect = new Option<int?>("--expect") { Description = "With approve: sign the list of the current N members, so that stolen flock keys cannot add one", HelpName = "N" };
        
        var command = new TaughtCommand("admission", "Sets whether new nodes need an operator's approval to join.")
        {
            Examples =
            [
                ("crux node admission approve --expect 12 --operator-key prod.operator", "the 12 that are there stay members; others wait"),
                ("crux node admission open --operator-key prod.operator", "as it was"),
            ],
        };
        command.Add(mode);
        command.Add(expect);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new AdmissionRequest(values.GetChoice(mode)!, values.Get(expect)).Check()).Answers(Admission.SetAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, AdmissionRequest request, OrderJson order)
    {
        if (request.Expected is { } expected)
            terminal.Out.WriteLine($"The {expected} present members stay, and any other machine needs approval.");
    }
}
