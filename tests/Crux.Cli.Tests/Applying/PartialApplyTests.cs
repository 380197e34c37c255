using Crux.Khan;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

public sealed class PartialApplyTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    [Fact]
    public async Task Only_the_named_service_changes_although_all_share_an_image_a_file_and_a_password()
    {
        await flock.Root.RunAsync(Apply("part", "1"));
        await flock.Root.RunAsync("scale part-worker 3");
        var before = await flock.ReadDigestsAsync("part");
        var apply = Apply("part", "2", $"extra: {{{ApplyFlock.Nowhere}}}");
        var other = await flock.AddOperatorAsync("part-ci", "operate");

        await flock.RefuseAsync("part", $"{apply} --only ap", "It has: app, extra, migrate, worker", ExitCode.Usage);
        var plan = await flock.Root.RunAsync($"{apply.Replace("apply ", "plan ")} --only app", code: ExitCode.No);
        Assert.Single(plan.Out.Split('\n'), line => line.Contains("~ secret PASSWORD"));
        await flock.Root.RunAsync($"{apply} --only app {other}", "add --only part-migrate");
        var after = await flock.ReadDigestsAsync("part");
        Assert.Equal(["part-app"], after.Except(before).Select(it => it.Key));
        Assert.Equal("pear2", (await flock.ReadSecretsAsync("part-app"))["PASSWORD"]);
        Assert.Equal("pear1", (await flock.ReadSecretsAsync("part-worker"))["PASSWORD"]);
        await flock.Root.RunAsync("lists part", "run part-worker x3");
        await flock.Root.RunAsync("audit", "apply part --only part-app");
        await flock.Root.RunAsync($"{apply} --only app", "is unchanged");

        // The whole project then changes the others, and leaves this one alone.
        await flock.Root.RunAsync(apply);
        Assert.Equal(
            ["part-extra", "part-migrate", "part-worker"],
            (await flock.ReadDigestsAsync("part")).Except(after).Select(it => it.Key)
        );
    }

    [Fact]
    public async Task A_service_brings_along_what_it_needs_and_does_not_run_yet()
    {
        await flock.Root.RunAsync($"{Apply("fresh", "1")} --only worker");
        Assert.Equal(["fresh-worker"], (await flock.ReadDigestsAsync("fresh")).Keys);
        await flock.Root.RunAsync($"{Apply("fresh", "1")} --only app");
        Assert.Equal(["fresh-app", "fresh-migrate", "fresh-worker"], (await flock.ReadDigestsAsync("fresh")).Keys);
    }

    [Fact]
    public async Task A_service_brings_along_the_declaration_of_its_volume()
    {
        await flock.Root.RunAsync(Apply("disk", "1"));
        var before = await flock.ReadDigestsAsync("disk");
        var apply = Apply("disk", "1", $"db: {{{ApplyFlock.Nowhere}, volumes: ['data:/data']}}\nvolumes: {{data: }}");

        await flock.Root.RunAsync($"{apply} --only db");
        Assert.Equal(["disk-db"], (await flock.ReadDigestsAsync("disk")).Except(before).Select(it => it.Key));
        await flock.Root.RunAsync("rollback disk --remove-orphans");
        Assert.Equal(before, await flock.ReadDigestsAsync("disk"));
    }

    [Fact]
    public void The_statements_of_a_list_are_its_text()
    {
        string[] statements =
        [
            "# a } comment\nlet edge = where name == \"{\"\n",
            "\nrun web1 {\n  env A = \"}\" # {\n}\n",
            "run db1\n\n{ exec \"/bin/db\" }\n",
            "once job1 { exec \"/bin/true\" }\n",
        ];
        var random = new Random(3);
        for (var round = 0; round < 50; round++)
        {
            random.Shuffle(statements);
            Assert.Equal(statements, KhanStatement.Split(string.Concat(statements)).Select(it => it.Text));
        }
    }

    private string Apply(string project, string version, string more = "")
    {
        flock.Build(project, "app", version);
        flock.Write($"{project}/.env", $"PW=pear{version}\n");
        flock.Write($"{project}/app.conf", $"version {version}\n");
        flock.Write($"{project}/conf/site", $"version {version}\n");
        var common = $$$"""
            {{{ApplyFlock.Nowhere}}}, environment: {PASSWORD: "${PW}"}, volumes: ["./app.conf:/etc/app.conf:ro", "./conf:/etc/conf:ro"]
            """;
        var text = $$$$"""
            services:
              app: {build: ., {{{{common}}}}, depends_on: {migrate: {condition: service_completed_successfully}}}
              migrate: { {{{{common}}}} }
              worker: { {{{{common}}}} }
              {{{{more}}}}
            """;
        return $"apply {flock.Write($"{project}/compose.yaml", text)}";
    }
}
