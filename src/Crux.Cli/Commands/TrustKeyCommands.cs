using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust revoke NODE --service</c> and <c>restore</c>: the keys of one service or client on a node.</summary>
internal static class TrustKeyCommands
{
    public static TaughtCommand CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var service = new Option<string>("--service") { Description = "The instance or client that was named", Required = true, HelpName = "NAME" };
        var to = new Option<string?>("--to") { Description = "The api or version that was named, if one was", HelpName = "NAME" };
        var command = new TaughtCommand("restore", "Undoes 'crux trust revoke NODE --service'. Old keys that were not replaced become valid again, so do not use it after a theft.")
        {
            Examples = [("crux trust restore node17 --service web --operator-key prod.operator", "after '--for-good'")],
        };
        command.Add(nodes);
        command.Add(service);
        command.Add(to);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new RevokedService(values.Get(nodes)!, values.Get(service)!, values.GetNonEmpty(to) ?? "", ForGood: false).Check())
            .Answers(Revocation.RestoreKeysAsync, RuleChangesJson.Of, TrustChangeCommands.Write);
        return command;
    }
}
