using System.CommandLine;
using Crux.Cli.Commands;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde operator</c>: who may act in a horde.</summary>
internal static class GrantCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "What the operator is called in 'crux audit'" };
        var all = new Option<bool>("--all-hordes")
        {
            Description = "For every present and future horde, instead of --horde",
        };
        var role = new Option<string>("--role")
        {
            Description =
                "view: read; publish: only that; deploy: both, and change what runs; admin: also operators and peers",
            Required = true,
        }.AcceptOnlyFromAmong([.. HordeFormat.Roles.Keys]);
        var key = UnsetVariable.Refuse(
            new Option<string?>("--key")
            {
                Description = "The public key from 'crux operator key'; without it NAME.operator is made here",
                HelpName = "FILE",
            }
        );
        var add = new TaughtCommand("add", "Gives a key a role in a horde.")
        {
            Arguments = { name },
            Options = { role, key, all },
            Examples = [("crux horde operator add ci --role publish --horde shop", "makes ci.operator")],
        };
        var remove = new TaughtCommand("remove", "Takes an operator's role away.")
        {
            Arguments = { name },
            Options = { all },
            Examples = [("crux horde operator remove ci --horde shop", "closes its connections")],
        };
        var list = new TaughtCommand("list", "Lists the operators of one horde, or of all.", Traits.OnlyReads)
        {
            Examples = [("crux horde operator list --horde shop", "names and roles")],
        };
        return new TaughtCommand("operator", "Manages the operators of hordes.", Traits.InHorde)
        {
            HordeClient.Attach(
                add.Signing(options),
                terminal,
                options,
                client =>
                    AddAsync(
                        client,
                        RecordOf(client),
                        client.Run.Parsed.GetValue(role)!,
                        client.Run.Parsed.GetValue(key)
                    ),
                HordeOf
            ),
            HordeClient.Attach(
                remove.Signing(options),
                terminal,
                options,
                client => RemoveAsync(client, RecordOf(client)),
                HordeOf
            ),
            HordeClient.Attach(list, terminal, options, ListAsync),
        };

        string? HordeOf(ParseResult parsed) => parsed.GetValue(all) ? "" : null;

        HordeRecord RecordOf(HordeClient client) =>
            client.Run.Parsed is var parsed && parsed.GetValue(all) && parsed.GetValue(options.Horde) is not null
                ? throw new Failure(ExitCode.Usage, "Give either --horde or --all-hordes.")
                : new()
                {
                    Horde = parsed.GetValue(all) ? HordeKeys.AllHordes : client.Horde,
                    Grant = new() { Name = parsed.GetValue(name) },
                };
    }

    private static string PlaceOf(HordeRecord record) =>
        record.Horde == HordeKeys.AllHordes ? "all hordes" : $"the horde '{record.Horde}'";

    private static async Task AddAsync(HordeClient client, HordeRecord record, string role, string? publicKeyPath)
    {
        var (grant, made) = (record.Grant, default(string));
        using var file = new OrderedFile(client.Run);
        // The name is checked before it becomes that of a file.
        (grant.Role, grant.Key) = (role, ((Id128)1).ToString());
        if (client.Book.Find(HordeClient.Check(record)) is { } stored && publicKeyPath is null)
        {
            grant.Key = (await client.EditAsync(stored)).Grant.Key;
        }
        else
        {
            using var own = publicKeyPath is null
                ? OperatorKeyCommand.Make(made = Path.GetFullPath($"{grant.Name}.operator"))
                : null;
            grant.Key = OperatorRoster.KeyOf(own?.PublicKey ?? OperatorChange.ReadPublic(publicKeyPath!)).ToString();
        }
        if (made is not null)
            file.IsAt(made);
        try
        {
            file.OrderIsSent();
            var done =
                $"'{grant.Name}' has the role {role} in {PlaceOf(record)}.{(made is null ? "" : $" {made} is the key: hand it over securely, and keep no copy.")}";
            client.Answer(record.Horde, done, await client.ChangeAsync(record), made);
            file.IsTold();
        }
        catch (Exception problem)
            when (problem is Failure
                || (problem is RpcException refusal && OperatorOrders.IsRefusal(refusal.StatusCode))
            )
        {
            file.OrderIsRefused();
            throw;
        }
    }

    private static async Task RemoveAsync(HordeClient client, HordeRecord record)
    {
        var stored = client.Book.Find(record)
            ?? throw new Failure(
                ExitCode.No,
                $"'{record.Grant.Name}' was given no role in {PlaceOf(record)}. See 'crux horde operator list'."
            );
        client.Answer(
            record.Horde,
            $"'{record.Grant.Name}' has no role in {PlaceOf(record)} any more.",
            await client.ChangeAsync(new(stored.Record) { Delete = true })
        );
        if (stored.Record.Grant.Role != "view")
            client.Run.Warn(
                "What this operator signed no longer counts, though running instances continue. See 'crux lists', 'crux muster' and 'crux horde peer list'."
            );
    }

    private static Task ListAsync(HordeClient client)
    {
        var grants = client
            .Book.Documents.Select(it => it.Record)
            .Where(it => it.Grant is not null)
            .Select(it => new GrantsJson.Grant(it.Horde, it.Grant.Name, it.Grant.Role, it.Grant.Key))
            .ToList();
        var table = new TextTable("HORDE", "NAME", "ROLE", "KEY");
        grants.ForEach(it => table.Add(it.Horde, new Cell(it.Name, Tone.Strong), it.Role, it.Key));
        client.Run.Answer(
            () => new GrantsJson(grants),
            grants.Count > 0
                ? table.Write
                : screen =>
                    screen.Out.WriteLine("There is no operator of a horde. See 'crux horde operator add --help'.")
        );
        client.Listing.Warnings.ToList().ForEach(client.Run.Warn);
        return Task.CompletedTask;
    }
}
