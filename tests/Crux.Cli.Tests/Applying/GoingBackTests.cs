using System.Text.Json.Nodes;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Khan;
using Crux.Operations;
using Crux.System.Tests.Lab;
using Google.Protobuf;

namespace Crux.Cli.Tests.Applying;

/// <summary>What a rollback keeps, and what it undoes only if the operator names that.</summary>
public sealed class GoingBackTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    [Fact]
    public async Task A_scale_that_an_apply_has_ended_does_not_return_and_one_that_is_in_effect_stays()
    {
        await ApplyAsync("count", "x2", version: 1);
        await flock.Root.RunAsync("scale count1 0");
        await flock.Root.RunAsync("manifest set count1 COLOR=red");
        await ApplyAsync("count", "x3", version: 2);
        await flock.RefuseAsync("count", "rollback count --to 2", "is a scale, which is no revision to go back to");

        await flock.Root.RunAsync("rollback count", "back to revision 3");
        Assert.Equal("x2 1", await ReadAsync("count"));

        await flock.Root.RunAsync("scale count1 6");
        await flock.Root.RunAsync("rollback count", "count1 keeps the count of 6");
        Assert.Equal("x6 2", await ReadAsync("count"));
        await flock.Root.RunAsync("rollback count");
        Assert.Equal("x6 1", await ReadAsync("count"));

        await ApplyAsync("count", "x4", version: 3);
        await flock.Root.RunAsync("rollback count");
        Assert.Equal("x2 1", await ReadAsync("count"));
    }

    [Fact]
    public async Task A_scale_after_a_revert_happens_and_the_deploy_is_the_revision_that_has_failed()
    {
        // Without an instance, only a first start at a count of 0 ends, and so becomes a way back.
        await ApplyAsync("canary", "x0", version: 1, "update canary 1");
        await flock.Root.RunAsync("update status canary1 --wait");
        await ApplyAsync("canary", "x2", version: 1, "update canary 1");
        await WhenWantedAsync(2);
        await ApplyAsync("canary", "x4", version: 2, "update canary 1");
        await WhenWantedAsync(4);
        await flock.Root.RunAsync("update revert canary1");
        await WhenWantedAsync(2);

        await flock.Root.RunAsync("scale canary1 4");
        await WhenWantedAsync(4);
        await flock.Root.RunAsync("scale canary1 0 --wait");
        await WhenWantedAsync(0);

        var history = JsonNode.Parse((await flock.Root.RunAsync("history canary --json")).Out)!["revisions"]!.AsArray();
        Assert.Equal(
            ["apply false", "apply false", "apply true", "scale false", "scale false"],
            history.Select(it => $"{it!["cause"]} {it["failed"]}")
        );

        Task WhenWantedAsync(int count) =>
            Eventually.HoldsAsync(
                TimeSpan.FromSeconds(30),
                async () =>
                {
                    var state = await flock.ReadStateAsync(new() { Service = "canary1" });
                    return state.Services is [{ } service] && service.Wanted == count ? null : $"{state}";
                },
                TestContext.Current.CancellationToken
            );
    }

    [Fact]
    public async Task The_revert_of_a_finished_rollout_needs_the_flag_for_a_replaced_secret()
    {
        await flock.Root.RunAsync("secret set leak1 KEY", input: "pear");
        await ApplyAsync("leak", "x0", version: 1, "env KEY = \"${secret.KEY}\"\nupdate canary 1");
        await flock.Root.RunAsync("update status leak1 --wait");
        await flock.Root.RunAsync("secret set leak1 KEY", input: "plum");
        await Eventually.HoldsAsync(
            TimeSpan.FromSeconds(30),
            async () => (await ReadRecordAsync()).Current.Number == 2 ? null : "no second rollout",
            TestContext.Current.CancellationToken
        );

        // No instance can finish the rollout here.
        var record = (await ReadRecordAsync()).Clone();
        record.Current.Phase = RolloutPhase.Done;
        await flock.Info.CommitAsync(
            new([], [new(IntentKeys.Rollouts + "leak1", record.ToByteArray())]),
            TestContext.Current.CancellationToken
        );

        await flock.Root.RunAsync("update revert leak1", "its earlier KEY back", ExitCode.Refused);
        await flock.Root.RunAsync("update revert leak1 --old-secrets", "is being reverted");

        async Task<RolloutRecord> ReadRecordAsync() => (await flock.ReadIntentAsync()).Rollouts["leak1"].Record!;
    }

    [Fact]
    public async Task A_scale_that_release_0_4_has_stored_stays_too()
    {
        await ApplyAsync("former", "x2", version: 1);
        await ApplyAsync("former", "x2", version: 2);
        await flock.Root.RunAsync("scale former1 5");
        var history = new ListHistory
        {
            Version = 1,
            Revisions = { HistoryBook.Read(await flock.ReadIntentAsync(), "former") },
        };
        history.Revisions[^1].Scaled.Clear();
        await flock.Info.CommitAsync(
            new([], [new(IntentKeys.Histories + "former", history.ToByteArray())]),
            TestContext.Current.CancellationToken
        );

        await flock.Root.RunAsync("rollback former");

        Assert.Equal("x5 1", await ReadAsync("former"));
    }

    [Fact]
    public async Task The_earlier_image_of_a_database_needs_its_flag_and_the_way_forward_does_not()
    {
        var text =
            $$"""services: {db: {build: ., {{ApplyFlock.Nowhere}}, volumes: [/data], deploy: {replicas: 1} } }""";
        var apply = $"apply {flock.Write("pull/compose.yaml", text)} --pull";
        flock.Build("pull", "db", "1");
        await flock.Root.RunAsync(apply);
        flock.Build("pull", "db", "2");
        await flock.Root.RunAsync(apply);

        await flock.RefuseAsync("pull", "rollback pull", "pull-db would start an older image");
        Assert.Equal(["--older-image"], await ListFlagsAsync("rollback pull"));
        await flock.Root.RunAsync("rollback pull --older-image");
        await flock.Root.RunAsync("rollback pull");
    }

    [Theory]
    [InlineData("allow", "route \"HOST\"", "route \"HOST\" {\nallow \"10.0.0.0/8\"\n}", "lose its present 'allow'")]
    [InlineData(
        "wider",
        "route \"HOST\" {\nallow \"0.0.0.0/0\"\n}",
        "route \"HOST\" {\nallow \"10.0.0.0/8\"\n}",
        "'allow'"
    )]
    [InlineData(
        "below",
        "route \"HOST\"",
        "route \"HOST\"\nroute \"HOST/admin\" {\nallow \"10.0.0.0/8\"\n}",
        "/admin would lose"
    )]
    [InlineData("above", "route \"HOST/api\"", "route \"HOST\" {\nallow \"10.0.0.0/8\"\n}", "/api would lose")]
    [InlineData(
        "port",
        "network private\nport db = 5432 publish 5432",
        "network private\nport db = 5432",
        "publish its port 'db'"
    )]
    public async Task What_was_guarded_or_closed_since_needs_its_flag(
        string list,
        string open,
        string closed,
        string text
    )
    {
        await ApplyAsync(list, "", version: 1, $"port http = 80\n{open}");
        await ApplyAsync(list, "", version: 1, $"port http = 80\n{closed}");

        await flock.RefuseAsync(list, $"rollback {list}", text);
        Assert.Contains("--reopen", await ListFlagsAsync($"rollback {list}"));
        await flock.Root.RunAsync($"rollback {list} --reopen");
        await flock.Root.RunAsync($"rollback {list}");
    }

    private async Task<IEnumerable<string>> ListFlagsAsync(string rollback)
    {
        var plan = await flock.Root.RunAsync($"{rollback} --dry-run --json", code: ExitCode.No);
        return JsonNode.Parse(plan.Out)!["objections"]!.AsArray().Select(it => (string)it!["flag"]!);
    }

    private async Task ApplyAsync(string list, string count, int version, string lines = "")
    {
        var text = $$"""
            run {{list}}1 {{count}} where name == "none" {
              exec "/bin/sleep" "{{version}}"
              {{lines.Replace("HOST", $"{list}.example", StringComparison.Ordinal)}}
            }
            """;
        await flock.Root.RunAsync($"apply {flock.Write($"{list}.khan", text)}");
    }

    // Its count and its version.
    private async Task<string> ReadAsync(string list)
    {
        var lines = KhanList.Read((await flock.ReadIntentAsync()).Lists[list].Body.Source).Services[0].Lines;
        return $"{lines[0].Split(' ')[2]} {lines[1].Split('"')[^2]}";
    }
}
