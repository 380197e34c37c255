namespace Crux.Operations.Manifests;

/// <summary>Asks the running processes which layer gives them a value.</summary>
public static class SettingOrigins
{
    public static async Task<Outcome<SettingOriginJson>> ExplainAsync(
        Session session,
        SettingQuery query,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, query.App, cancellationToken);
        var (key, (manifest, _)) = (query.Key, await client.FindAsync());
        var registered = await client.Node.Operator.ListServicesAsync(new(), client.Call);
        var nodes = registered.Entries.Where(entry => entry.Api == client.App).Select(entry => entry.NodeId).Distinct();
        var reply = await client.Admin.ExplainAsync(
            new()
            {
                App = client.App,
                Key = key,
                Nodes = { nodes },
            },
            client.Call
        );
        var processes = reply
            .Processes.OrderBy(it => it.Node, NaturalOrder.Instance)
            .ThenBy(it => it.Name, NaturalOrder.Instance)
            .Select(it => new ProcessLayerJson(
                it.Node,
                it.Name,
                it.Answered ? it.Version : null,
                it.Layers.FirstOrDefault(),
                [.. it.Layers.Skip(1)]
            ));
        var answer = new SettingOriginJson(
            client.App,
            key,
            manifest?.Version ?? 0,
            manifest?.Values.GetValueOrDefault(key),
            manifest?.Secrets.ContainsKey(key) == true,
            [.. processes]
        );

        if (reply.UnheardNodes > 0)
            session.Warn(
                $"{reply.UnheardNodes} of the members were not asked or did not answer. Ask one of them with --host."
            );
        return answer;
    }
}
