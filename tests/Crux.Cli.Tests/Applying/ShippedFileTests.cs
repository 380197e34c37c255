using System.Text;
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
}
