using Crux.Intent.Hordes;
using Crux.Operations.Services;

namespace Crux.Operations.Hordes;

/// <summary>The signed attributes that decide which hordes a node is in.</summary>
public static class NodeAssignments
{
    /// <summary>It only lists what is assigned if the request names nothing.</summary>
    public static async Task<Outcome<AssignedJson>> AssignAsync(
        Session session,
        AttributeAssignment request,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var (nodes, pairs, removed, clears) = request;
        if (nodes.Length + pairs.Length + removed.Length == 0 && !clears)
            return Describe(client.Book.Nodes.Values.Select(it => it.Record.Node));
        if (nodes.Length == 0 || (clears && pairs.Length > 0))
            throw new Failure(
                ExitCode.Usage,
                "Name nodes, and then either attributes or --clear: crux node assign n1 n2 pool=web"
            );
        if (session.Options.KeyPath is null)
            throw new Failure(
                ExitCode.Usage,
                $"This needs an operator key: name it with --operator-key FILE or {SessionOptions.KeyVariable}."
            );
        return Describe(await ChangeAsync(client, nodes, pairs, clears ? null : removed));
    }

    /// <param name="removed">Null for all.</param>
    private static async Task<List<AssignedAttributes>> ChangeAsync(
        HordeClient client,
        string[] nodes,
        (string Key, string Value)[] pairs,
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
                client.Session.Warn(
                    $"{member!.Name} takes the place of the earlier node of that name, {former.Record.Node.NodeId}."
                );
            }
            Array.ForEach(removed ?? [], key => values.Remove(key));
            Array.ForEach(pairs, pair => values[pair.Key] = pair.Value);
        }
        var guard = new StopGuard(client.Session);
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

    private static AssignedJson Describe(IEnumerable<AssignedAttributes> nodes) =>
        new([
            .. nodes
                .OrderBy(it => it.Values.GetValueOrDefault("name", ""), NaturalOrder.Instance)
                .Select(it => new AssignedJson.Node(it.NodeId, it.Values)),
        ]);
}
