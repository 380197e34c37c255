using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust revoke</c>: nobody trusts a node any more, or some of the keys that it signed, from the order on.</summary>
internal static class TrustRevokeCommand
{
    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var nodes = new Argument<string[]>("NODE") { Description = NodeNames.InWords, Arity = ArgumentArity.OneOrMore };
        var service = new Option<string?>("--service") { Description = "Only the keys of this version ('galumph2_3') or client on these nodes; their processes take new ones", HelpName = "NAME" };
        var to = new Option<string?>("--to") { Description = "With --service: only the keys with which it calls this api or version", HelpName = "NAME" };
        var forGood = new Option<bool>("--for-good") { Description = "With --service: also reject new keys, until 'crux trust restore'" };
        var command = new TaughtCommand("revoke", "Revokes nodes: ends their connections, removes their services and rotates the flock's keys. With --service, revokes only that service's keys.")
        {
            Examples = [("crux trust revoke node17 --service web --operator-key prod.operator", "a stolen key of a process: void everywhere, connections ended, a new one taken"), ("crux trust revoke node17 --operator-key prod.operator", "a stolen machine; then do what the command says"), ("crux node list", "shows its id, by which 'crux node approve' undoes it")],
        };
        command.Add(nodes);
        command.Add(service);
        command.Add(to);
        command.Add(forGood);
        command.NeedKey(options);
        command.Reads(terminal, options, Read)
            .Answers((session, it, token) => Revocation.RevokeNodesAsync(session, it.Nodes, token), given => given.Order, (screen, _, given) => Write(screen, given), when: it => it.Keys is null)
            .Answers((session, it, token) => Revocation.RevokeKeysAsync(session, it.Keys!, token), RuleChangesJson.Of, TrustChangeCommands.Write);
        return command;

        (string[] Nodes, RevokedService? Keys) Read(Values values)
        {
            var (named, called) = (values.Get(nodes)!, values.GetNonEmpty(to));
            if (values.Get(service) is { } whose)
                return (named, new RevokedService(named, whose, called ?? "", values.Get(forGood)).Check());
            return called is null && !values.Get(forGood)
                ? (named, null)
                : throw Values.Misuse("--to and --for-good are about the keys of one service: name it with --service. A node is revoked as a whole.");
        }
    }

    public static void Write(Terminal terminal, NodeOrderGiven given) =>
        terminal.Out.WriteLine($"Order {given.Order.Sequence}, revoke {given.Nodes}: each member that receives it ends their connections permanently; {given.Spread}.");
}
