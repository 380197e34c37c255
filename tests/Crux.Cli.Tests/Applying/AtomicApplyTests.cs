using System.Text;
using Crux.Documents;
using Crux.Intent;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

public sealed class AtomicApplyTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_that_dies_at_any_step_leaves_the_old_project_or_the_new_one()
    {
        flock.Build("kill", "db", "1");
        await flock.Root.RunAsync(Apply("kill", "pear0"), "Set 2 secrets.");
        var (outcomes, step) = (new HashSet<bool>(), 0);
        for (var hasDied = true; hasDied; step++)
        {
            var (old, next) = ($"pear{step}", $"pear{step + 1}");
            var start = (await flock.ReadIntentAsync()).Revision;
            flock.Info.DieAt(step);
            await Record.ExceptionAsync(() => flock.Root.RunAsync(Apply("kill", next)));
            hasDied = flock.Info.IsDead;
            flock.Info.Revive();

            var isCommitted = (await flock.ReadIntentAsync()).Lists["kill"].Revision > start;
            outcomes.Add(isCommitted && hasDied);
            await DemandAsync("kill", isCommitted ? next : old);
            await flock.Root.RunAsync("manifest history kill-db", $"{step + (isCommitted ? 2 : 1)}  ");

            // Whether it was repeated or not, proctor sees exactly one change, which has everything.
            await flock.Root.RunAsync(Apply("kill", next), isCommitted ? "is unchanged" : "Set 2 secrets.");
            await DemandAsync("kill", next);
            Assert.Equal(
                ["crux/manifests/kill-app crux/manifests/kill-db crux/placement/lists/kill"],
                await ListChangesAsync(start)
            );
        }
        Assert.Equal(2, outcomes.Count);

        // No interrupted apply has left a secret behind, or a gap in the history.
        Assert.Equal(step + 1, (await flock.ListAsync(ManifestKeys.SecretsOf("kill-db"))).Entries.Count);
        Assert.Equal(step + 1, (await flock.ListAsync(ManifestKeys.HistoryOf("kill-db"))).Entries.Count);
    }

    [Fact]
    public async Task Two_copies_are_refused_in_a_flock_of_one()
    {
        var list = flock.Write("pair.khan", "run pair1 { exec \"/bin/true\"\n volume data copies 2 size 1GiB }");

        await flock.RefuseAsync("pair", $"apply {list}", "Two copies need 3 nodes");
    }

    [Fact]
    public async Task A_refused_apply_stores_no_secret()
    {
        flock.Build("deny", "db", "1");
        await flock.Root.RunAsync(Apply("deny", "pear"));
        var other = flock.Write("other.khan", "run deny-taken where name == \"none\" { exec \"/bin/true\" }\n");
        await flock.Root.RunAsync($"apply {other}");

        await flock.RefuseAsync("deny", Apply("deny", "plum") + " --if-revision 1", "nothing was changed");
        var taken = Apply("deny", "plum", $"taken: {{{ApplyFlock.Nowhere}}}");
        await flock.RefuseAsync("deny", taken, "already runs", ExitCode.Refused);
        await DemandAsync("deny", "pear");
    }

    [Fact]
    public async Task Two_applies_at_once_never_mix_their_secrets()
    {
        flock.Build("race", "db", "1");
        await flock.Root.RunAsync(Apply("race", "pear"));

        // The first changes no secret, and is overtaken by one that changes all.
        var first = Apply("race", "pear", $"late: {{{ApplyFlock.Nowhere}}}");
        flock.Info.BeforeWrite = () => flock.Root.RunAsync(Apply("race", "plum"));
        await flock.Root.RunAsync(first, "nothing was changed", ExitCode.Refused);
        await DemandAsync("race", "plum");
    }

    [Fact]
    public async Task Operators_who_apply_in_turn_restart_nothing_and_are_not_asked_to_believe()
    {
        flock.Build("turn", "db", "1");
        var apply = Apply("turn", "pear");
        await flock.Root.RunAsync(apply);
        await flock.Root.RunAsync("manifest set turn-db compose-digest-v1.PASSWORD=of-release-3");
        var digests = await flock.ReadDigestsAsync("turn");
        var ci = await flock.AddOperatorAsync("turner", "operate");

        await flock.Root.RunAsync($"{apply} {ci}", "is unchanged");
        var plan = await flock.Root.RunAsync($"{apply.Replace("apply ", "plan ")} {ci}", code: ExitCode.No);
        Assert.DoesNotContain("secret", plan.Out + plan.Error);
        Assert.Equal(digests, await flock.ReadDigestsAsync("turn"));

        apply = Apply("turn", "plum");
        await flock.Root.RunAsync(apply.Replace("apply ", "plan "), "~ secret PASSWORD changed", ExitCode.No);
        await flock.Root.RunAsync($"{apply} {ci}", "Set 2 secrets.");
        await flock.Root.RunAsync(apply, "is unchanged");
        Assert.Empty((await flock.ReadIntentAsync()).Manifests["turn-db"].Manifest!.Values);

        // What a removed operator has signed is signed again after a review, with the same secrets.
        digests = await flock.ReadDigestsAsync("turn");
        await flock.Root.RunAsync("operator remove turner");
        var doubt = await flock.Root.RunAsync(apply, "Nor can the manifests of turn-app", ExitCode.Refused);
        await flock.Root.RunAsync($"{apply} --believe {doubt.Error.Split(' ')[^1].Trim()}", "Applied");
        Assert.Equal(digests, await flock.ReadDigestsAsync("turn"));
        await flock.Root.RunAsync(apply, "is unchanged");
    }

    [Fact]
    public async Task The_role_view_is_not_told_whether_a_value_is_right()
    {
        flock.Build("view", "db", "1");
        await flock.Root.RunAsync(Apply("view", "pear"));
        var viewer = await flock.AddOperatorAsync("viewer", "view");
        foreach (var password in new[] { "pear", "plum" })
        {
            var line = $"{Apply("view", password).Replace("apply ", "plan ")} {viewer}";
            var plan = await flock.Root.RunAsync(line, "does not show whether the value", ExitCode.No);
            Assert.DoesNotContain("~ secret", plan.Out);
        }
    }

    [Theory]
    [InlineData(2, 32_000)]
    [InlineData(24, 2_700)]
    [Trait("Length", "Long")]
    public async Task A_project_at_the_limits_commits_as_a_whole(int secrets, int bytes)
    {
        var name = $"big{secrets}";
        flock.Build(name, "s0", "1");
        var variables = string.Join(", ", Enumerable.Range(0, secrets).Select(index => $"K{index}: '${{PW}}'"));
        var text = new StringBuilder("services:\n");
        for (var index = 0; index < 250; index++)
            text.Append(
                $"  s{index}: {{{(index == 0 ? "build: ., " : "")}{ApplyFlock.Nowhere}, environment: {{{variables}}}}}\n"
            );
        var apply = $"apply {flock.Write($"{name}/compose.yaml", text.ToString())}";
        flock.Write($"{name}/.env", $"PW={new string('a', bytes)}\n");
        var start = (await flock.ReadIntentAsync()).Revision;

        flock.Info.DieAt(9);
        await flock.Root.RunAsync(apply, "has died", ExitCode.Refused);
        flock.Info.Revive();
        Assert.Empty(await ListChangesAsync(start));

        await flock.Root.RunAsync(apply, $"Set {250 * secrets} secrets.");
        await flock.Root.RunAsync(apply, "is unchanged");
        Assert.Equal(251, Assert.Single(await ListChangesAsync(start)).Split(' ').Length);
        Assert.Equal(250 * secrets, (await flock.ListAsync(ManifestKeys.Secrets + name)).Entries.Count);
        Assert.Equal(bytes, (await flock.ReadSecretsAsync($"{name}-s249"))["K1"].Length);
    }

    // The password is also part of the list, so that a mix of two versions shows.
    private string Apply(string project, string password, string more = "")
    {
        flock.Write($"{project}/.env", $"PW={password}\n");
        var text = $$$"""
            services:
              db: {build: ., {{{ApplyFlock.Nowhere}}}, environment: {PASSWORD: "${PW}"}}
              app: { {{{ApplyFlock.Nowhere}}}, environment: {URL: "db://${PW}", MARK: {{{password}}}-mark}}
              {{{more}}}
            """;
        return $"apply {flock.Write($"{project}/compose.yaml", text)}";
    }

    private async Task DemandAsync(string project, string password)
    {
        Assert.Equal(password, (await flock.ReadSecretsAsync($"{project}-db"))["PASSWORD"]);
        Assert.Equal($"db://{password}", (await flock.ReadSecretsAsync($"{project}-app"))["URL"]);
        Assert.Contains($"{password}-mark", (await flock.ReadIntentAsync()).Lists[project].Body.Source);
    }

    // The lists and manifests that were written since then, one line for each transaction.
    private async Task<List<string>> ListChangesAsync(long start)
    {
        string[] prefixes = [ManifestKeys.Current, IntentKeys.Lists];
        var entries = (await flock.Info.ListAsync(IntentKeys.All, Cancel)).Entries;
        return
        [
            .. entries
                .Where(it =>
                    it.Revision > start && prefixes.Any(prefix => it.Key.StartsWith(prefix, StringComparison.Ordinal))
                )
                .GroupBy(it => it.Revision, it => it.Key)
                .Select(keys => string.Join(' ', keys)),
        ];
    }
}
