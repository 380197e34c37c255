using System.CommandLine;
using System.Security.Cryptography;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde peer</c>: hordes that call each other's services.</summary>
internal sealed class PeerCommand
{
    private static readonly TimeSpan LongestValidity = TimeSpan.FromDays(7);

    private readonly Argument<string> _name = new("NAME")
    {
        Description = "What this horde calls the peer, as in crux://NAME/API",
    };
    private readonly Argument<string> _file = UnsetVariable.Refuse(
        new Argument<string>("FILE") { Description = "The invitation; - for standard input" }
    );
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
    private readonly Option<string?> _out = UnsetVariable.Refuse(
        new Option<string?>("--out") { Description = "Default: NAME.invitation", HelpName = "FILE" }
    );
    private readonly Option<string> _expires = new("--expires")
    {
        Description = "How long it can be accepted, up to 7d",
        HelpName = "TIME",
        DefaultValueFactory = _ => "1h",
    };

    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new PeerCommand().Build(terminal, options);

    /// <summary>What the peers of a horde may call, by the node's word; null if there is no such horde.</summary>
    public static async Task<IEnumerable<PeerAccess>?> FindAccessAsync(
        NodeConnection node,
        string horde,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var book = HordeBook.Of(
                (
                    await new HordeDesk.HordeDeskClient(node.Invoker).ReadAsync(
                        new() { Full = true },
                        node.Within(cancellationToken)
                    )
                ).Entries
            );
            var flock = await node.GetAuthorityAsync(cancellationToken);
            var hordes = new HordeAuthority(book, $"{flock.Reply.Bloc}/{flock.Reply.Flock}", key =>
                key == flock.Root
                    ? OperatorRole.Root
                    : OperatorOrders.RosterOf(flock.Reply).Find(key)?.Role ?? OperatorRole.None
            );
            return book.Hordes.ContainsKey(horde) ? hordes.ListAccess()[horde] : null;
        }
        catch (RpcException problem) when (problem.StatusCode is StatusCode.FailedPrecondition)
        {
            return null;
        }
    }

    private static async Task ListAsync(HordeClient client)
    {
        var horde = client.Horde;
        var peers = (await client.Calls.ListPeersAsync(new(), client.Options))
            .Peers.Select(it => new PeersJson.Peer(
                it.Peering.Name,
                it.State,
                it.Flock,
                it.Horde,
                it.Peering.Exports,
                it.Imports,
                it.Peering.Failover
            ))
            .ToList();
        var table = new TextTable("PEER", "STATE", "FLOCK", "HORDE", "EXPORTS", "IMPORTS", "FAILOVER");
        peers.ForEach(it =>
            table.Add(
                new Cell(it.Name, Tone.Strong),
                new Cell(it.State, it.State == "connected" ? Tone.Good : Tone.Warn),
                it.Flock,
                it.Horde,
                Join(it.Exports),
                Join(it.Imports),
                Join(it.Failover)
            )
        );
        client.Run.Answer(
            () => new PeersJson(peers),
            peers.Count > 0
                ? table.Write
                : screen =>
                    screen.Out.WriteLine($"The horde '{horde}' has no peer. See 'crux horde peer invite --help'.")
        );
    }

    private static string Join(IEnumerable<string> apis) => string.Join(", ", apis.DefaultIfEmpty("none"));

    private TaughtCommand Build(Terminal terminal, GlobalOptions options)
    {
        return new TaughtCommand("peer", "Manages the peers of a horde, in this flock or in another.", Traits.InHorde)
        {
            Changing(
                InviteAsync,
                new("invite", "Writes an invitation that works once.")
                {
                    Options = { _exports, _failover, _out, _expires },
                    Examples = [("crux horde peer invite west --export db3", "writes west.invitation")],
                }
            ),
            Changing(
                AcceptAsync,
                new("accept", "Accepts an invitation.")
                {
                    Arguments = { _file },
                    Options = { _exports, _failover },
                    Examples = [("crux horde peer accept east west.invitation", "then call crux://east/db3")],
                }
            ),
            Changing(
                SetAsync,
                new("set", "Changes what is exported to a peer, or fails over to it.")
                {
                    Options = { _exports, _failover },
                    Examples = [("crux horde peer set east --failover db3", "if no db3 serves here")],
                }
            ),
            Changing(
                RemoveAsync,
                new("remove", "Ends a peering and its open calls, or withdraws an invitation.")
                {
                    Examples = [("crux horde peer remove west", "in both directions")],
                }
            ),
            HordeClient.Attach(
                new TaughtCommand("list", "Lists the peers, and asks each what it exports.", Traits.OnlyReads)
                {
                    Examples = [("crux horde peer list --horde shop", "with their state")],
                },
                terminal,
                options,
                ListAsync
            ),
        };

        Command Changing(Func<HordeClient, Task> action, TaughtCommand command)
        {
            command.Arguments.Insert(0, _name);
            return HordeClient.Attach(command.Signing(options), terminal, options, action);
        }
    }

    private async Task InviteAsync(HordeClient client)
    {
        if (
            !SpanText.TryParse(client.Run.Parsed.GetValue(_expires), out var validity, out var problem)
            || validity <= TimeSpan.Zero
            || validity > LongestValidity
        )
            throw new Failure(ExitCode.Usage, problem ?? "An invitation holds for up to 7d.");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var record = NewRecord(client, OperatorRoster.KeyOf(key.ExportSubjectPublicKeyInfo()).ToString());
        var path = Path.GetFullPath(client.Run.Parsed.GetValue(_out) ?? $"{record.Peering.Name}.invitation");
        if (Path.Exists(path))
            throw new Failure(
                ExitCode.Refused,
                $"{path} exists, and is not overwritten. Remove it, or name another file with --out."
            );
        record.Peering.ExpiresUnixMs = (DateTimeOffset.UtcNow + validity).ToUnixTimeMilliseconds();
        var outcome = await client.ChangeAsync(record);
        InvitationFile.Write(path, new(outcome.Invitation) { Key = ByteString.CopyFrom(key.ExportPkcs8PrivateKey()) });
        client.Answer(
            record.Horde,
            $"Wrote {path}. It works once within {SpanText.Brief(validity)}, for whoever has it. The other side runs 'crux horde peer accept NAME FILE'.",
            outcome,
            path
        );
    }

    private async Task AcceptAsync(HordeClient client)
    {
        var path = client.Run.Parsed.GetValue(_file)!;
        var invitation = InvitationFile.Parse(
            await TextInput.ReadAsync(
                client.Run,
                path,
                InvitationFile.MaxBytes,
                client.Options.CancellationToken
            )
        )
            ?? throw new Failure(
                ExitCode.Refused,
                $"{TextInput.NameOf(path)} is not an invitation, or is damaged. Copy the whole file that 'crux horde peer invite' wrote."
            );
        var record = NewRecord(client, invitation.Inviter.Id);
        var done =
            $"The horde '{invitation.Inviter.Horde}' of {invitation.Inviter.Flock} is now the peer '{record.Peering.Name}'. Call what it exports as crux://{record.Peering.Name}/API.";
        client.Answer(record.Horde, done, await client.ChangeAsync(record, invitation));
    }

    private async Task SetAsync(HordeClient client)
    {
        var record = WithApis(client, await client.EditAsync(Find(client)));
        client.Answer(
            record.Horde,
            $"Changed the peer '{record.Peering.Name}'. Exports: {Join(record.Peering.Exports)}. Failover: {Join(record.Peering.Failover)}.",
            await client.ChangeAsync(record)
        );
    }

    private async Task RemoveAsync(HordeClient client)
    {
        var record = Find(client).Record.Clone();
        record.Peering.Removed = true;
        client.Answer(record.Horde, $"Removed the peer '{record.Peering.Name}'.", await client.ChangeAsync(record));
    }

    private HordeRecord Named(HordeClient client) =>
        new()
        {
            Horde = client.Horde,
            Peering = new() { Name = client.Run.Parsed.GetValue(_name) },
        };

    private HordeDocument Find(HordeClient client) =>
        client.Book.Find(Named(client)) is { Record.Peering.Removed: false } stored
            ? stored
            : throw new Failure(
                ExitCode.No,
                $"There is no peer '{client.Run.Parsed.GetValue(_name)}'. See 'crux horde peer list'."
            );

    private HordeRecord NewRecord(HordeClient client, string id)
    {
        var record = Named(client);
        record.Peering.Id = id;
        return HordeClient.Check(WithApis(client, record));
    }

    private HordeRecord WithApis(HordeClient client, HordeRecord record)
    {
        foreach (
            var (option, apis) in new[]
            {
                (_exports, record.Peering.Exports),
                (_failover, record.Peering.Failover),
            }.Where(it => client.Run.Parsed.GetResult(it.Item1) is not null)
        )
        {
            apis.Clear();
            apis.AddRange(
                HordeClient.Split(client.Run.Parsed.GetValue(option)) is not ["none"] and var named ? named : []
            );
        }
        return record;
    }
}
