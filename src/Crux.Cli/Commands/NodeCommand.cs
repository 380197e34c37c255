using System.CommandLine;
using Crux.Cli.Hordes;
using Crux.Cli.Monitoring;
using Crux.Cli.Placement;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux node</c>: who may be of the flock.</summary>
internal static class NodeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("node", "Manages the admission, attributes and identity of nodes.")
    {
        NodeAttributeCommands.CreateSet(terminal, options),
        NodeAttributeCommands.CreateUnset(terminal, options),
        AssignCommand.Create(terminal, options),
        ChangeCommands.CreateDrain(terminal, options),
        ChangeCommands.CreateUndrain(terminal, options),
        HoldCommand.CreateForget(terminal, options),
        NodeConsentCommand.Create(terminal, options),
        NodeDiskCommand.Create(terminal, options),
        NodeSafeToStopCommand.Create(terminal, options),
        NodeIdentityCommand.Create(terminal, options),
        CreateList(terminal, options),
        NodeAdmissionCommand.Create(terminal, options),
        CreateOrder(terminal, options, "approve", NodeApprovals.ApproveAsync, "Admits pending, denied or revoked nodes.", "a node that 'crux node list' shows"),
        CreateOrder(terminal, options, "deny", NodeApprovals.DenyAsync, "Rejects pending nodes.", "the node is told, and its later requests are refused"),
        CreateOrder(terminal, options, "revoke", Revocation.RevokeNodesAsync, "Revokes members; the same as 'crux trust revoke'.", "a stolen machine; see 'crux key show' for when it is done"),
    };

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists pending, denied and revoked nodes.", Traits.OnlyReads)
        {
            Examples = [("crux node list", "who waits, and who was denied or revoked"), ("crux node list --json | jq -r '.pending[].id'", "their ids")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(NodeApprovals.ListAsync, WriteList);
        return command;
    }

    private static TaughtCommand CreateOrder(Terminal terminal, GlobalOptions options, string name, Func<Session, string[], CancellationToken, Task<Outcome<NodeOrderGiven>>> operation, string what, string example)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var command = new TaughtCommand(name, what)
        {
            Examples = [($"crux node {name} node17 --operator-key prod.operator", example)],
        };
        command.Add(nodes);
        command.NeedKey(options);
        command.Reads(terminal, options, values => values.Get(nodes)!)
            .Answers(operation, given => given.Order, name == "revoke" ? (screen, _, given) => TrustRevokeCommand.Write(screen, given) : WriteOrder);
        return command;
    }

    private static string Known(string word) => word.Length == 0 ? "-" : word;

    private static void WriteList(Terminal terminal, NoRequest _, AdmissionJson answer)
    {
                terminal.Out.WriteLine(answer.Admission == "approve" ? "The operator approves each node." : "The flock file suffices to be let in.");
                if (answer.Pending.Count + answer.ShutOut.Count == 0)
                    return;
                var table = new TextTable("NAME", "ADDRESS", "STANDING", "ID");
                foreach (var waiting in answer.Pending)
                    table.Add(new Cell(waiting.Name, Tone.Strong), waiting.Address, $"waits for {SpanText.Brief(TimeSpan.FromSeconds(waiting.WaitsForSeconds))}", waiting.Id);
                foreach (var it in answer.ShutOut)
                    table.Add(new Cell(Known(it.Name), Tone.Strong), Known(it.Address), $"{(it.Revoked ? "revoked" : "denied")} by order {it.Order}", it.Id);
                table.Write(terminal);
    }

    private static void WriteOrder(Terminal terminal, string[] _, NodeOrderGiven given) =>
        terminal.Out.WriteLine($"Order {given.Order.Sequence}, {given.Order.Order} {given.Nodes}, is given; {given.Spread}.");
}
