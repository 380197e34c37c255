using System.Text;
using System.Text.Json.Nodes;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

public sealed class ShippedFileTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    private const string Password = "quince-4711";

    [Fact]
    public async Task The_role_view_reads_no_file_of_a_project()
    {
        var image = flock.Build("ship", "app", "1");
        foreach (var name in new[] { "staff.csv", "conf/mail.cf", "site/wp.php" })
            flock.Write($"ship/{name}", $"login {Password}\n");
        flock.Write("ship/site/logo.png", "\0");
        var project = flock.Write(
            "ship/compose.yaml",
            $$"""
            services:
              app: {build: ., {{ApplyFlock.Nowhere}}, volumes: [./staff.csv:/staff.csv:ro, ./conf:/conf:ro, ./site:/site:ro]}
            """
        );
        await flock.Root.RunAsync($"apply {project}");
        var key = await flock.AddOperatorAsync("ship-viewer", "view");
        var node = flock.Flock[1];
        var viewer = $"--host {node.View.Current.Members[0].Address} --node-id {node.Id} {key}";

        Assert.Equal($"login {Password}\n", (await flock.ReadSecretsAsync("ship-app"))["shipped.mail.cf"]);
        Assert.DoesNotContain((await flock.ListAsync(IntentKeys.All)).Entries, entry =>
            entry.Value.Span.IndexOf(Encoding.UTF8.GetBytes(Password)) >= 0
        );
        var archive = Assert.Single(ListedFolders.ArchivesOf((await flock.ReadIntentAsync()).Lists["ship"].Body));
        var copy = flock.At("copy");
        foreach (var sum in new[] { archive, image.Id })
            await flock.Root.RunAsync($"files get {sum} --out {copy} {viewer}", "role operate", ExitCode.Refused);
        await flock.Root.RunAsync($"files get {archive} --out {copy}");
        Assert.Contains(Password, File.ReadAllText(copy));

        await flock.Root.RunAsync($"files put {copy}");
        await flock.Root.RunAsync($"files get {archive} --out {flock.At("public")} {viewer}");
    }

    [Fact]
    public async Task The_checksum_of_an_archive_confirms_no_guess_and_stays_whoever_applies_the_same_files()
    {
        var project = WriteProject("salt");
        await flock.Root.RunAsync($"apply {project}");
        var first = await ArchiveOfAsync("salt");

        // This stands for a viewer who has guessed right, and packs the folder with the same program.
        await flock.Root.RunAsync($"apply {WriteProject("guess")}");
        Assert.NotEqual(first, await ArchiveOfAsync("guess"));

        var colleague = await flock.AddOperatorAsync("salt-colleague", "operate");
        await flock.Root.RunAsync($"apply {project} {colleague}", "is unchanged");
        var node = flock.Flock[1];
        var viewer = await flock.AddOperatorAsync("salt-viewer", "view");
        var remote = $"--host {node.View.Current.Members[0].Address} --node-id {node.Id}";
        await flock.Root.RunAsync($"plan {project} {remote} {viewer}", "can't read the applied copy", ExitCode.No);

        flock.Write("salt/site/wp.php", "login other\n");
        await flock.Root.RunAsync($"apply {project}");
        Assert.NotEqual(first, await ArchiveOfAsync("salt"));

        string WriteProject(string name)
        {
            flock.Build(name, "app", "1");
            flock.Write($"{name}/site/logo.png", "\0");
            flock.Write($"{name}/site/wp.php", $"login {Password}\n");
            var text = $$"""services: {app: {build: ., {{ApplyFlock.Nowhere}}, volumes: [./site:/site:ro]} }""";
            return flock.Write($"{name}/compose.yaml", text);
        }
    }

    [Fact]
    public async Task The_id_of_a_plan_holds_for_a_new_archive_until_its_files_change()
    {
        flock.Build("planned", "app", "1");
        flock.Write("planned/site/index", "one");
        var list = flock.Write(
            "planned/salted.khan",
            """
            run salted1 where name == "none" {
              image "./planned-app.image.tar"
              files "/site" from "site" private
            }
            """
        );
        var plan = await flock.Root.RunAsync($"plan {list} --json", code: ExitCode.No);
        var apply = $"apply {list} --if-plan {JsonNode.Parse(plan.Out)!["planId"]}";

        flock.Write("planned/site/index", "two");
        await flock.Root.RunAsync(apply, "has changed since the plan", ExitCode.No);
        flock.Write("planned/site/index", "one");
        await flock.Root.RunAsync(apply, "Applied");
    }

    [Fact]
    public async Task A_file_that_is_gone_leaves_the_manifest_and_returns_with_any_rollback()
    {
        flock.Build("gone", "app", "1");
        var text = $$"""services: {app: {build: ., {{ApplyFlock.Nowhere}}, volumes: [./js:/js:ro]} }""";
        var apply = $"apply {flock.Write("gone/compose.yaml", text)}";
        var old = flock.Write("gone/js/1.js", "one");
        flock.Write("gone/js/index", "1.js");
        await flock.Root.RunAsync(apply);
        File.Move(old, flock.At("gone/js/2.js"));
        flock.Write("gone/js/index", "2.js");

        await flock.Root.RunAsync(apply);
        Assert.Equal(["shipped.2.js", "shipped.index"], (await flock.ReadSecretsAsync("gone-app")).Keys.Order());

        await flock.Root.RunAsync("rollback gone --keep-secrets");
        var restored = await flock.ReadSecretsAsync("gone-app");
        Assert.Equal(("one", "1.js"), (restored["shipped.1.js"], restored["shipped.index"]));
    }

    private async Task<string> ArchiveOfAsync(string list) =>
        Assert.Single(ListedFolders.ArchivesOf((await flock.ReadIntentAsync()).Lists[list].Body));
}
