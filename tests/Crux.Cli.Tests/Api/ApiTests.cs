using System.Net;
using Crux.Cli.Api;
using Crux.Cli.Dashboard;
using Crux.Cli.Tests.Hordes;
using Crux.Documents;
using Crux.Hordes;
using Crux.Hordes.Actions;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Operations;
using Crux.Placement;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Tests.Api;

/// <summary>The API's rules, on a real node. The system tests use it with running instances.</summary>
public sealed class ApiTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Socket => $"--socket {flock.Flock[1].SocketPath}";

    private static string ListOf(string service, string lines = "") =>
        $"run {service} x1 where name == \"none\" {{\n  exec \"/bin/true\"\n{lines}}}\n";

    private Task<ApiRun> StartAsync() => ApiRun.StartAsync($"{Socket} --operator-key {flock.Flock.KeyPath}");

    [Fact]
    public async Task What_was_planned_is_applied_and_a_list_that_has_changed_since_is_refused()
    {
        await using var api = await StartAsync();
        var source = ListOf("plan1");
        var planId = (string)(await api.AskAsync("POST lists/plan/plan", new { source }))["planId"]!;
        await api.AskAsync(
            "PUT lists/plan",
            new { source = source.Replace("x1", "x2"), ifPlan = planId },
            409,
            "has changed since the plan"
        );
        await api.AskAsync(
            "PUT lists/plan",
            new
            {
                source,
                ifPlan = planId,
                ifRevision = 0,
            },
            part: "\"changed\":true"
        );
        await api.AskAsync("PUT lists/plan", new { source, ifPlan = planId }, 409, "has changed since the plan");

        var scaling = (string)
            (await api.AskAsync("POST services/plan1/scale", new { count = 3, dryRun = true }))["planId"]!;
        var revision = (long)(await api.AskAsync("GET lists/plan", part: "plan1 x1"))["lists"]![0]!["revision"]!;
        await api.AskAsync(
            "POST services/plan1/scale",
            new { count = 3, ifPlan = scaling },
            part: "does not change the file"
        );
        await api.AskAsync(
            "POST services/plan1/scale",
            new { count = 3, ifPlan = scaling },
            409,
            "has changed since the plan"
        );
        await api.AskAsync($"DELETE lists/plan?ifRevision={revision}", status: 409, part: $"not {revision}");
        await api.AskAsync("GET lists/plan", part: "plan1 x3");

        // The node checks the revision too, for a change between the command's own look and its request.
        using var node = await NodeConnection.OpenAsync(flock.Flock[1].SocketPath, TimeSpan.FromSeconds(90), Cancel);
        using var key = OperatorOrders.Read(flock.Flock.KeyPath);
        var body = new ListBody
        {
            Version = ListFormat.Version,
            Name = "plan",
            Source = source,
        };
        var late = new ApplyRequest
        {
            Document = ByteString.CopyFrom(
                SignedDocument.Sign(key.Signer, ListFormat.Kind, await FlockIdAsync(node), body.ToByteArray())
            ),
            IfRevision = revision,
        };
        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
            await new Placements.PlacementsClient(node.Invoker).ApplyAsync(late, cancellationToken: Cancel)
        );
        Assert.Contains("has just been changed", refusal.Message);
        await api.AskAsync("DELETE lists/plan");
        await api.AskAsync("GET lists/plan", status: 404, part: "There is no list");
    }

    [Fact]
    public async Task A_slip_does_not_split_a_database_or_empty_it_without_a_warning()
    {
        await using var api = await StartAsync();
        await api.AskAsync("PUT lists/data", new { source = ListOf("data1", "volume files\n") });
        await api.AskAsync("POST services/data1/scale", new { count = 2 }, 409, "would serve empty storage");
        await api.AskAsync("POST services/dta1/scale", new { count = 2 }, 409, "Did you mean");
        await api.AskAsync("GET lists/data", part: "data1 x1");

        var renamed = new { source = ListOf("data1", "volume file\n").Replace("x1", "x2") };
        await api.AskAsync("POST lists/data/plan", renamed, part: "would start without the volume data1.0.files");
        await api.AskAsync("PUT lists/data", renamed, 409, "add --switch-volumes");
        await api.AskAsync("PUT lists/data", new { renamed.source, switchVolumes = true });
        await api.AskAsync("POST services/data1/scale", new { count = 3 }, part: "does not change the file");
    }

    [Fact]
    public async Task A_list_that_is_named_like_the_file_of_another_is_told_from_it()
    {
        await using var api = await StartAsync();
        await api.AskAsync("PUT lists/site", new { source = ListOf("site1") });
        await api.AskAsync("PUT lists/site.khan", new { source = ListOf("site2") }, 400, "/lists/site");
        File.WriteAllText(flock.At("site.khan.khan"), ListOf("site2"));
        await flock.Root.RunAsync($"apply {flock.At("site.khan.khan")}");
        await api.AskAsync("GET lists/site.khan", part: "site2");
        await api.AskAsync("DELETE lists/site.khan");
        await api.AskAsync("GET lists/site", part: "site1");
    }

    [Fact]
    public async Task A_change_is_signed_needs_the_role_of_its_key_and_is_audited()
    {
        await using var root = await StartAsync();
        await root.AskAsync("PUT lists/roles", new { source = ListOf("roles1") });
        foreach (var (name, role) in new[] { ("vera", "view"), ("otto", "operate") })
        {
            await flock.Root.RunAsync($"operator key {name} --out {flock.Flock.Folder}");
            await root.AskAsync(
                "POST commands/operator/add",
                new
                {
                    name,
                    role,
                    key = File.ReadAllText(flock.At($"{name}.operator.pub")),
                }
            );
        }

        // The user of this socket may do everything, so only the signature stops the viewer.
        await using var viewer = await ApiRun.StartAsync($"{Socket} --operator-key {flock.At("vera.operator")}");
        await viewer.AskAsync("GET lists/roles");
        await viewer.AskAsync("GET views/access", part: "vera has the role view, and changes need the role operate");
        await viewer.AskAsync("POST services/roles1/restart", status: 403, part: "has the role view");
        await viewer.AskAsync("DELETE lists/roles", status: 403, part: "has the role view");
        await viewer.AskAsync("PUT lists/roles", new { source = ListOf("roles2") }, 403, "has the role view");
        await using var keyless = await ApiRun.StartAsync(Socket);
        await keyless.AskAsync("POST services/roles1/restart", status: 400, part: "need an operator key");

        await using var otto = await ApiRun.StartAsync(
            $"--host {flock.Host} --node-id {flock.Flock[1].Id} --operator-key {flock.At("otto.operator")}"
        );
        await otto.AskAsync("POST services/roles1/restart");
        var audit = (await flock.Root.RunAsync("audit")).Out;
        Assert.Matches(@"root +apply roles \(api\)\n(.*\n)*.* otto +restart roles1 \(api\)", audit);
        Assert.DoesNotMatch("vera +(restart|delete|apply)", audit);
    }

    [Fact]
    public async Task The_signature_of_one_request_does_not_fit_another()
    {
        using var node = await NodeConnection.OpenAsync(flock.Flock[1].SocketPath, TimeSpan.FromSeconds(90), Cancel);
        using var key = OperatorOrders.Read(flock.Flock.KeyPath);
        var action = new SignedAction
        {
            Method = "/crux.placement.v1.Placements/Restart",
            RequestSha256 = ActionFormat.HashOf(new NameRequest { Name = "one1" }),
        };
        Metadata headers =
        [
            new(
                ActionFormat.Header,
                SignedDocument.Sign(key.Signer, ActionFormat.Kind, await FlockIdAsync(node), action.ToByteArray())
            ),
        ];
        var calls = new Placements.PlacementsClient(node.Invoker);
        async Task<string> RefusalAsync(AsyncUnaryCall<IntentReply> call) =>
            (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).Message;
        Assert.Contains(
            "for another call",
            await RefusalAsync(calls.RestartAsync(new() { Name = "two1" }, headers, cancellationToken: Cancel))
        );
        Assert.Contains(
            "for another call",
            await RefusalAsync(calls.DeleteAsync(new() { Name = "one1" }, headers, cancellationToken: Cancel))
        );
        Assert.DoesNotContain(
            "for another call",
            await RefusalAsync(calls.RestartAsync(new() { Name = "one1" }, headers, cancellationToken: Cancel))
        );
    }

    [Fact]
    public async Task A_deployer_acts_in_its_horde_and_nowhere_else()
    {
        await flock.Root.RunAsync("horde create shop --nodes all");
        await flock.Root.RunAsync("horde create bank --nodes all");
        await using var root = await StartAsync();
        await root.AskAsync("PUT lists/vault?horde=bank", new { source = ListOf("gold1") });
        await using var dan = await ApiRun.StartAsync(
            $"{await flock.GrantAsync("dan", "deploy", "--horde shop")} --horde shop"
        );
        await dan.AskAsync("GET views/access", part: "\"role\":\"deploy\",\"refusal\":\"\"");
        await dan.AskAsync("PUT lists/store", new { source = ListOf("page1") });
        await dan.AskAsync("POST services/page1/scale", new { count = 2 });
        await dan.AskAsync("GET views/history?service=page1");
        Assert.DoesNotContain("vault", (await dan.AskAsync("GET lists", part: "store")).ToJsonString());
        await dan.AskAsync("GET lists?horde=bank", status: 403, part: "stays there");
        await dan.AskAsync("POST services/bank--gold1/restart", status: 400, part: "horde");
        await dan.AskAsync("POST nodes/node1/drain", status: 400, part: "concerns the whole flock");

        // On the socket, too, the key's horde counts, and the audit trail has its name.
        await using var local = await ApiRun.StartAsync($"{Socket} --operator-key {flock.At("dan.operator")}");
        await local.AskAsync("POST services/gold1/restart?horde=bank", status: 403, part: "belongs to no operator");
        await local.AskAsync("POST services/page1/restart?horde=shop");
        await flock.Root.RunAsync("audit --horde shop --json", "\"operator\":\"dan\",\"what\":\"restart page1\"");
    }

    [Fact]
    public async Task A_request_brings_its_files_and_names_none_of_the_servers_machine()
    {
        await using var api = await StartAsync();
        var local = flock.Write("private.env", "WORD=of-the-server\n");
        var source = ListOf("files1", "  file \"a.conf\" from \"conf/a.in\"\n");
        await api.AskAsync("PUT lists/files", new { source }, 409, "conf/a.in");
        await api.AskAsync(
            "PUT lists/files",
            new { source, files = new Dictionary<string, string> { ["conf/a.in"] = "sent" } }
        );
        await api.AskAsync("PUT lists/files", new { source }, part: "\"changed\":false");

        await api.AskAsync(
            "PUT lists/files",
            new { source, files = new Dictionary<string, string> { ["../a"] = "" } },
            400,
            "can't name a file"
        );
        await api.AskAsync(
            "POST lists/files/plan",
            new { source = $"run box1 {{ image \"{local}\" }}" },
            409,
            "reads no file of its own machine"
        );
        foreach (var path in new[] { local, $"../../../..{local}" })
            await api.AskAsync(
                "POST lists/files/plan",
                new { source = source.Replace("conf/a.in", path) },
                409,
                "\"errors\""
            );
        await api.AskAsync("PUT programs/built_1?filename=a.csproj", "<Project />", 400, "builds nothing");
        await api.AskAsync(
            "POST commands/info/get",
            new { key = "a", @out = flock.At("out") },
            400,
            "has no parameter 'out'"
        );
        await api.AskAsync("GET status?operatorKey=other", status: 400, part: "has no parameter");
        await api.AskAsync("POST commands/begat", status: 404);
        await api.AskAsync(
            "POST commands/delete",
            new { list = flock.Write("local.yaml", "name: files\nservices: {}\n") },
            422,
            "There is no list"
        );

        // A path is only content, and a word with @ or -- only a value.
        foreach (var (key, value) in new[] { ("file", local), ("value", $"@{local}"), ("value", $"--file={local}") })
        {
            await api.AskAsync(
                "POST commands/info/put",
                new Dictionary<string, string> { ["key"] = "word", [key] = value }
            );
            Assert.Equal(value, (await flock.Root.RunAsync("info get word")).Out.TrimEnd());
        }

        static object Compose(string more) =>
            new
            {
                file = new
                {
                    name = "compose.yaml",
                    text = $"services:\n  web:\n    image: localhost/web\n    {more}\n",
                },
            };
        var other = flock.Write("other.yaml", "services:\n  base:\n    image: localhost/of-the-server\n");
        string[] answers =
        [
            (
                await api.AskAsync(
                    "POST commands/import",
                    Compose($"extends: {{ file: {other}, service: base }}"),
                    409,
                    "other.yaml"
                )
            ).ToJsonString(),
            (
                await api.AskAsync("POST commands/import", Compose($"\ninclude: [{other}]"), 409, "other.yaml")
            ).ToJsonString(),
            (
                await api.AskAsync(
                    "POST commands/import",
                    Compose($"configs: [a]\nconfigs: {{ a: {{ file: {local} }} }}"),
                    409
                )
            ).ToJsonString(),
            (
                await api.AskAsync("POST commands/import", Compose($"env_file: {local}"), 409, "private.env")
            ).ToJsonString(),
            (
                await api.AskAsync(
                    "POST commands/import",
                    Compose("environment: { WORD: '${PRIVATE:-unset}' }"),
                    part: "unset"
                )
            ).ToJsonString(),
            (
                await api.AskAsync(
                    "POST lists/web/plan",
                    new { compose = true, source = "services:\n  web:\n    build: /\n" },
                    409
                )
            ).ToJsonString(),
        ];
        Assert.All(answers, answer => Assert.DoesNotContain("of-the-server", answer));
    }

    [Fact]
    public async Task Bad_requests_get_json_that_says_what_to_do()
    {
        await using var api = await StartAsync();
        await api.AskAsync("GET nothing", status: 404, part: "openapi.json");
        var file = new { name = "compose.yaml", text = "services: {a: {privileged: true}, b: {}, c: {image: kept}}" };
        await api.AskAsync("POST commands/import", new { file, skip = new[] { "d" } }, 409, "which is no service");
        await api.AskAsync("POST commands/import", new { file, skip = new[] { "a", "b" } }, part: "kept");
        await api.AskAsync("GET lists/", status: 404);
        await api.AskAsync("DELETE lists/shop/", status: 404);
        await api.AskAsync("GET views/members?service=web1");
        await api.AskAsync("POST commands/operator/add", new { name = "kim", role = "view" }, 400, "makes no keys");
        await api.AskAsync("GET services/web1/restart", status: 405, part: "takes POST");
        await api.AskAsync("POST services/web1/scale", "{\"count\": ", 400, "not valid JSON at line 1");
        await api.AskAsync("POST services/web1/scale", "[]", 400, "one JSON object");
        await api.AskAsync("POST services/web1/scale", "{}", 400, "lacks 'count'");
        await api.AskAsync("POST services/web1/scale", "\uFEFF{\"count\": \"many\"}\r\n", 400, "takes a whole number");
        await api.AskAsync("POST services/web1/scale?count=1", new { count = 2 }, 400, "twice");
        await api.AskAsync("POST services/web1/scale", new { count = 2 }, 409, "No list runs");
        await api.AskAsync("POST services/web1/restart", new { waitTimeout = "soon" }, 400, "crux restart --help");
        await api.AskAsync("PUT lists/large", new string(' ', (int)ApiServer.MaxJsonBytes + 1), 413, "4 MiB");
        await api.AskAsync(
            "POST lists/typo/plan",
            new { source = "rnu web1" },
            409,
            "\"file\":\"typo.khan\",\"line\":1"
        );
        await api.AskAsync("GET services/web1/logs?grep=(", status: 400, part: "backslash");
        await api.AskAsync("GET ../status", status: 404, part: "/api/v1");
        api.Client.DefaultRequestHeaders.Authorization = new("Bearer", "another");
        await api.AskAsync("GET status", status: 401, part: "Authorization: Bearer");
    }

    [Fact]
    public async Task Streams_are_limited_and_leave_room_for_other_requests()
    {
        await using var api = await StartAsync();
        Task<HttpResponseMessage> FollowAsync() =>
            api.Client.GetAsync("events?follow", HttpCompletionOption.ResponseHeadersRead, Cancel);
        var streams = await Task.WhenAll(Enumerable.Range(0, ApiServer.MaxStreams).Select(_ => FollowAsync()));
        Assert.All(streams, stream =>
            Assert.Equal(LineStream.ContentType, stream.Content.Headers.ContentType?.MediaType)
        );
        await api.AskAsync("GET events?follow", status: 429, part: "Close one");
        await Task.WhenAll(Enumerable.Range(0, 2 * ApiServer.MaxCommands).Select(_ => api.AskAsync("GET nodes")));

        using (var reader = new StreamReader(await streams[0].Content.ReadAsStreamAsync(Cancel)))
            Assert.Contains("\"kind\":", await reader.ReadLineAsync(Cancel));
        await System.Tests.Lab.Eventually.HoldsAsync(
            TimeSpan.FromSeconds(90),
            async () =>
            {
                using var next = await FollowAsync();
                return next.StatusCode == HttpStatusCode.OK ? null : "The closed stream still counts.";
            },
            Cancel
        );
    }

    [Fact]
    public async Task The_token_is_in_a_private_file_or_a_variable()
    {
        await flock.Root.RunAsync("api", "needs a token", ExitCode.Usage);
        var token = ApiToken.Read(flock.At("api.token"), variable: null);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(flock.At("api.token")));
        File.WriteAllText(flock.At("api.token"), $"\uFEFF{token}\r\n");
        Assert.Equal(token, ApiToken.Read(flock.At("api.token"), variable: "ignored"));
        Assert.Contains("32 to 256", Assert.Throws<Failure>(() => ApiToken.Read(null, "short")).Message);
        File.SetUnixFileMode(flock.At("api.token"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        await flock.Root.RunAsync($"api --token-file {flock.At("api.token")}", "chmod 600", ExitCode.Refused);
        await flock.Root.RunAsync("api --listen 0.0.0.0:8301", "only on loopback", ExitCode.Usage);
    }

    private static async Task<string> FlockIdAsync(NodeConnection node) =>
        (await node.Operator.GetStatusAsync(new(), node.Within(Cancel))).FlockId;
}
