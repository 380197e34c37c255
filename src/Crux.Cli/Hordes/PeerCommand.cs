using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Hordes;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde peer</c>: hordes that call each other's services.</summary>
internal sealed class PeerCommand
{
    private readonly Argument<string> _name = new("NAME")
    {
        Description = "What this horde calls the peer, as in crux://NAME/API",
    };
    private readonly Argument<string> _file = new Argument<string>("FILE")
    {
        Description = "The invitation; - for standard input",
    };
    private readonly Option<string[]> _exports = new("--export")
    {
        Description = "All apis that the peer may call, or 'none'",
        HelpName = "API,...",
    };
    private readonly Option<string[]> _failover = new("--failover")
    {
        Description = "All apis for which the peer is called while this horde offers no instance, or 'none'",
        HelpName = "API,...",
    };
    private readonly Option<string?> _out = new Option<string?>("--out")
    {
        Description = "Default: NAME.invitation",
        HelpName = "FILE",
    };
    private readonly Option<string> _expires = new("--expires")
    {
        Description = "How long it can be accepted, up to 7d",
        HelpName = "TIME",
        DefaultValueFactory = _ => "1h",
    };

    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new PeerCommand().Build(terminal, options);

    private TaughtCommand Build(Terminal terminal, GlobalOptions options)
    {
        return new TaughtCommand("peer", "Manages the peers of a horde, in this flock or in another.", Traits.InHorde)
        {
            Changing(
                values => new NewInvitation(ReadTerms(values), values.Get(_expires)!, values.GetNonEmpty(_out)),
                HordePeerings.InviteAsync,
                new("invite", "Writes an invitation that works once.")
                {
                    Options = { _exports, _failover, _out, _expires },
                    Examples = [("crux horde peer invite west --export db3", "writes west.invitation")],
                }
            ),
            Changing(
                values => new ReceivedInvitation(ReadTerms(values), values.GetNonEmpty(_file)!),
                HordePeerings.AcceptAsync,
                new("accept", "Accepts an invitation.")
                {
                    Arguments = { _file },
                    Options = { _exports, _failover },
                    Examples = [("crux horde peer accept east west.invitation", "then call crux://east/db3")],
                }
            ),
            Changing(
                ReadTerms,
                HordePeerings.SetAsync,
                new("set", "Changes what is exported to a peer, or fails over to it.")
                {
                    Options = { _exports, _failover },
                    Examples = [("crux horde peer set east --failover db3", "if no db3 serves here")],
                }
            ),
            Changing(
                values => values.Get(_name)!,
                HordePeerings.RemoveAsync,
                new("remove", "Ends a peering and its open calls, or withdraws an invitation.")
                {
                    Examples = [("crux horde peer remove west", "in both directions")],
                }
            ),
            CreateList(terminal, options),
        };

        Command Changing<TRequest>(
            Func<Values, TRequest> read,
            Func<Session, TRequest, CancellationToken, Task<Outcome<HordeChangeJson>>> operation,
            TaughtCommand command
        )
        {
            command.Arguments.Insert(0, _name);
            command.NeedKey(options);
            command.Reads(terminal, options, read).Answers(operation, HordeCommand.WriteNothing);
            return command;
        }
    }

    private PeerTerms ReadTerms(Values values) =>
        new(values.Get(_name)!, ReadApis(values, _exports), ReadApis(values, _failover));

    private static string[]? ReadApis(Values values, Option<string[]> option) =>
        !values.Has(option) ? null
        : HordeClient.Split(values.Get(option)) is not ["none"] and var named ? named
        : [];

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the peers, and asks each what it exports.", Traits.OnlyReads)
        {
            Examples = [("crux horde peer list --horde shop", "with their state")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(HordePeerings.ListAsync, listing => listing.Peers, WriteList);
        return command;
    }

    private static void WriteList(Terminal terminal, NoRequest _, PeerListing listing)
    {
        var peers = listing.Peers.Peers.ToList();
        var table = new TextTable("PEER", "STATE", "FLOCK", "HORDE", "EXPORTS", "IMPORTS", "FAILOVER");
        peers.ForEach(it =>
            table.Add(
                new Cell(it.Name, Tone.Strong),
                new Cell(it.State, it.State == "connected" ? Tone.Good : Tone.Warn),
                it.Flock,
                it.Horde,
                HordePeerings.Join(it.Exports),
                HordePeerings.Join(it.Imports),
                HordePeerings.Join(it.Failover)
            )
        );
        if (peers.Count > 0)
            table.Write(terminal);
        else
            terminal.Out.WriteLine($"The horde '{listing.Horde}' has no peer. See 'crux horde peer invite --help'.");
    }
}
