using System.CommandLine;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Intent.Hordes;

namespace Crux.Cli.Hordes;

/// <summary><c>crux node assign</c>: the attributes that decide which hordes a node is in.</summary>
internal static class AssignCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var words = new Argument<string[]>("NODE... KEY=VALUE...")
        {
            Description = "Without any, it lists what is assigned",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var unset = new Option<string[]>("--unset") { Description = "Remove these attributes", HelpName = "KEY,..." };
        var clear = new Option<bool>("--clear") { Description = "Remove all assigned attributes" };
        var command = new TaughtCommand(
            "assign",
            "Signs attributes of nodes. Only these decide which hordes a node is in."
        )
        {
            Arguments = { words },
            Options = { unset, clear, options.AllowStop, options.Believe },
            Examples =
            [
                ("crux node assign n1 n2 pool=web", "also signs their names and racks"),
                ("crux node assign n2 --unset pool", "its instances of that horde move"),
                ("crux node assign", "list"),
            ],
        };
        return HordeClient.Attach(command, terminal, options, async client =>
        {
            var parsed = client.Run.Parsed;
            var (isPair, removed, clears) = (
                (parsed.GetValue(words) ?? []).ToLookup(word => word.Contains('=', StringComparison.Ordinal)),
                HordeClient.Split(parsed.GetValue(unset)),
                parsed.GetValue(clear)
            );
            if (isPair.Count + removed.Length == 0 && !clears)
                Show(client.Run, client.Book.Nodes.Values.Select(it => it.Record.Node));
            else if (!isPair.Contains(false) || (clears && isPair.Contains(true)))
                throw new Failure(
                    ExitCode.Usage,
                    "Name nodes, and then either attributes or --clear: crux node assign n1 n2 pool=web"
                );
            else if (parsed.GetValue(options.OperatorKey) is null)
                throw new Failure(
                    ExitCode.Usage,
                    $"This needs an operator key: name it with --operator-key FILE or {GlobalOptions.OperatorKeyVariable}."
                );
            else
                Show(
                    client.Run,
                    await AssignAsync(
                        client,
                        [.. isPair[false]],
                        [.. isPair[true].Select(word => word.Split('=', 2))],
                        clears ? null : removed
                    )
                );
        });
    }

    /// <param name="removed">Null for all.</param>
    private static async Task<List<AssignedAttributes>> AssignAsync(
        HordeClient client,
        string[] nodes,
        string[][] pairs,
        string[]? removed
    )
    {
        var members = (await client.Node.Operator.ListMembersAsync(new(), client.Options)).Members;
        List<HordeRecord> records = [],
            deletions = [];
        foreach (
            var id in (await NodeNames.FindLiveAsync(client.Node, nodes, client.Options.CancellationToken))
                .Distinct()
                .Select(id => id.ToString())
        )
        {
            records.Add(
                removed is not null && client.Book.Nodes.TryGetValue(id, out var stored)
                    ? await client.EditAsync(stored)
                    : new()
                    {
                        Node = new() { NodeId = id },
                        Delete = removed is null,
                    }
            );
            var values = records[^1].Node.Values;
            // Only the first time, so that a node can't change them later.
            var member = client.Book.Nodes.ContainsKey(id)
                ? null
                : members.FirstOrDefault(it => Words.Hex(it.NodeId) == id);
            if (removed is not null && member is not null)
                values.Add(
                    new[] { ("name", member.Name), ("rack", member.Rack) }
                        .Where(it => it.Item2.Length > 0)
                        .ToDictionary()
                );
            foreach (var former in member is null ? [] : FindFormer(client, member, members))
            {
                deletions.Add(
                    new()
                    {
                        Node = new() { NodeId = former.Record.Node.NodeId },
                        Delete = true,
                    }
                );
                foreach (
                    var (key, value) in removed is null
                        ? []
                        : (await client.EditAsync(former)).Node.Values.Where(it => it.Key != "rack")
                )
                    values[key] = value;
                client.Run.Warn(
                    $"{member!.Name} takes the place of the earlier node of that name, {former.Record.Node.NodeId}."
                );
            }
            Array.ForEach(removed ?? [], key => values.Remove(key));
            Array.ForEach(pairs, pair => values[pair[0]] = pair[1]);
        }
        var guard = new StopGuard(client.Run);
        await guard.CheckAsync(
            new() { HordeRecords = { records.Concat(deletions).Select(HordeClient.Check) } },
            client.Options.CancellationToken
        );
        foreach (var record in records.Concat(deletions))
            await client.ChangeAsync(record);
        await guard.ConfirmAsync(client.Options.CancellationToken);
        return records.ConvertAll(record => record.Node);
    }

    /// <summary>The records of nodes that had a member's name, and are gone.</summary>
    private static List<HordeDocument> FindFormer(
        HordeClient client,
        Protos.MemberInfo member,
        IEnumerable<Protos.MemberInfo> members
    ) =>
        [
            .. client.Book.Nodes.Values.Where(it =>
                it.Record.Node.Values.GetValueOrDefault("name") == member.Name
                && !members.Any(other => !other.Unreachable && Words.Hex(other.NodeId) == it.Record.Node.NodeId)
            ),
        ];

    private static void Show(CommandRun run, IEnumerable<AssignedAttributes> nodes)
    {
        var rows = nodes
            .OrderBy(it => it.Values.GetValueOrDefault("name", ""), NaturalOrder.Instance)
            .Select(it => new AssignedJson.Node(it.NodeId, it.Values))
            .ToList();
        var table = new TextTable("NODE", "ASSIGNED");
        rows.ForEach(row =>
            table.Add(row.Id, string.Join(' ', row.Attributes.Select(it => $"{it.Key}={it.Value}").DefaultIfEmpty("-")))
        );
        run.Answer(
            () => new AssignedJson(rows),
            rows.Count > 0
                ? table.Write
                : screen => screen.Out.WriteLine("No attribute is assigned. See 'crux node assign --help'.")
        );
    }
}
