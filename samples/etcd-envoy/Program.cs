using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Client;
using Crux.Protos.Apps;

using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(3) };
await new EtcdEnvoy(http).RunAsync();

/// <summary>Forms an etcd cluster, and then changes one member at a time, the leader last.</summary>
internal sealed class EtcdEnvoy(HttpClient http) : CruxEnvoy
{
    // A member passes its check only with a quorum.
    protected override Task OnCameAsync(EnvoyEvent app, CancellationToken cancellationToken)
    {
        app.Values["state"] = "existing";
        return Task.CompletedTask;
    }

    protected override async Task<EnvoyAnswer> DecideAsync(EnvoyEvent app, CancellationToken cancellationToken)
    {
        if (app.Values.GetValueOrDefault("state") != "existing")
            return Form(app);
        // With x0 all stay members, so that they can start again from their volumes.
        if (app.Wanted == 0)
            return Approve(app.Changes);
        var serving = app.Instances.Where(instance => instance.IsServing).ToList();
        var down = app.Changes.Where(change => !serving.Exists(instance => instance.Index == change.Index)).ToList();
        if (serving.Count == 0)
            return down.Exists(change => change.HasData)
                ? Approve(down.Where(change => change.HasData))
                : Defer("etcd has no quorum");

        var members = (await CallAsync(serving[0], "cluster/member/list", new { }))["members"]!
            .AsArray()
            .OfType<JsonNode>()
            .ToList();
        var leader = $"{(await CallAsync(serving[0], "maintenance/status", new { }))["leader"]}";
        var next = down.FirstOrDefault() ?? app.Changes.MinBy(change => IdOf(change.Index) == leader)!;
        var other = serving.Find(instance => instance.Index != next.Index) ?? serving[0];
        if (
            next is { Kind: ChangeKind.Start, HasData: true }
            && !members.Exists(member => UrlOf(member) == PeerUrl(next.Address))
        )
            return Defer(
                $"m{next.Index} has the data of a removed member. Lower the count again, and run 'crux volume rm {app.Application}.{next.Index}.data'"
            );
        if (down.Count == 0 && serving.Count < Math.Max(members.Count, app.Instances.Count))
            return Defer($"only {serving.Count} members serve");
        if (down.Count == 0 && IdOf(next.Index) == leader)
            await CallAsync(
                serving.First(instance => instance.Index == next.Index),
                "maintenance/transfer-leadership",
                new { targetID = IdOf(other.Index) }
            );

        // A member whose volume moves keeps its id. It gets its new address once it has stopped.
        if (
            next is { Kind: not ChangeKind.Stop, HasData: true }
            && IdOf(next.Index) is { } moved
            && !members.Exists(member => UrlOf(member) == PeerUrl(next.Address))
        )
        {
            if (down.Count > 0)
                await CallAsync(
                    other,
                    "cluster/member/update",
                    new { ID = moved, peerURLs = new[] { PeerUrl(next.Address) } }
                );
            return Approve(next);
        }

        // A member that was added has no name until it starts, so a repeated event adds nothing twice.
        var joins =
            next.Kind != ChangeKind.Stop
            && (!next.HasData || !members.Exists(member => UrlOf(member) == PeerUrl(next.Address)));
        if ((joins || next.Kind == ChangeKind.Stop) && IdOf(next.Index) is { } id)
        {
            await CallAsync(other, "cluster/member/remove", new { ID = id });
            members.RemoveAll(member => $"{member["ID"]}" == id);
        }
        // One that never started, because its node refused it, would make etcd refuse the next.
        foreach (
            var unused in members.FindAll(member =>
                member["name"] is null
                && !app.Instances.Select(it => it.Address).Append(next.Address).Select(PeerUrl).Contains(UrlOf(member))
            )
        )
        {
            await CallAsync(other, "cluster/member/remove", new { ID = $"{unused["ID"]}" });
            members.Remove(unused);
        }
        if (joins && !members.Exists(member => UrlOf(member) == PeerUrl(next.Address)))
            members.Add(
                (await CallAsync(other, "cluster/member/add", new { peerURLs = new[] { PeerUrl(next.Address) } }))[
                    "member"
                ]!
            );
        app.Values["cluster"] = string.Join(
            ',',
            members.Select(member => $"{member["name"] ?? $"m{next.Index}"}={UrlOf(member)}")
        );
        Console.WriteLine(
            $"{next.Kind} m{next.Index} on {next.Node}{(IdOf(next.Index) == leader ? ", the leader" : "")}"
        );
        return Approve(next);

        string? IdOf(int index) => members.Find(member => $"{member["name"]}" == $"m{index}")?["ID"]?.ToString();

        async Task<JsonNode> CallAsync(EnvoyInstance member, string method, object request)
        {
            using var response = await http.PostAsJsonAsync(
                $"http://{member.Address}:{member.Ports["client"]}/v3/{method}",
                request,
                JsonSerializerOptions.Default,
                cancellationToken
            );
            var body = await response.Content.ReadAsStringAsync(cancellationToken);
            return response.IsSuccessStatusCode
                ? JsonNode.Parse(body)!
                : throw new HttpRequestException($"{method}: {body}");
        }
    }

    // The first members must know each other before any of them starts.
    private static EnvoyAnswer Form(EnvoyEvent app)
    {
        var members = app
            .Changes.Select(change => (change.Index, change.Address))
            .UnionBy(app.Instances.Select(instance => (instance.Index, instance.Address)), member => member.Index)
            .ToList();
        if (members.Count < app.Wanted)
            return Defer($"only {members.Count} of {app.Wanted} members have a node");
        (app.Values["state"], app.Values["cluster"]) = (
            "new",
            string.Join(',', members.Select(member => $"m{member.Index}={PeerUrl(member.Address)}"))
        );
        return Approve(app.Changes);
    }

    private static string PeerUrl(string address) => $"https://{address}:2380";

    private static string UrlOf(JsonNode member) => $"{member["peerURLs"]![0]}";
}
