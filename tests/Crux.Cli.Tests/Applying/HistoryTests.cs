using System.Text.Json.Nodes;
using Crux.Contracts.Files;
using Crux.Documents;
using Crux.Intent.History;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

public sealed class HistoryTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_rollback_brings_back_images_files_settings_and_secrets()
    {
        var first = flock.Build("shop", "app", "1");
        await DeployAsync("shop", "1");
        await flock.Root.RunAsync("manifest set shop-app COLOR=red");
        var digests = await flock.ReadDigestsAsync("shop");
        var second = flock.Build("shop", "app", "2");
        await DeployAsync("shop", "2", await flock.AddOperatorAsync("shop-ci", "operate"));
        File.Delete(flock.At("shop/shop-app.image.tar"));

        var shown = (await flock.Root.RunAsync("history shop")).Out;
        Assert.Matches(@"Revision 1: apply by \(?root\)?, \d{4}-.*Z\n", shown);
        Assert.Contains("Revision 2: settings by", shown);
        Assert.Contains("changed shop-app: setting COLOR", shown);
        Assert.Matches("Revision 3: apply by shop-ci, .*, current", shown);
        Assert.Contains("changed shop-app: image, files, secret PASSWORD", shown);
        Assert.Equal(
            [first.Id, first.Id, second.Id],
            (await ReadAsync("shop")).Select(it => (string)it!["images"]![0]!["id"]!)
        );

        await flock.RefuseAsync("shop", "rollback shop --dry-run", "~ secret PASSWORD changed");
        await flock.RefuseAsync("shop", "rollback shop --to 9", "It keeps 1, 2, 3");
        await flock.RefuseAsync("shop", "rollback shop", "shop-app would get its earlier PASSWORD back");
        var rollback = await flock.Root.RunAsync(
            "rollback shop --old-secrets",
            "These secrets go back: PASSWORD of shop-app."
        );
        Assert.Contains("Data does not go back", rollback.Out);
        Assert.Equal(digests, await flock.ReadDigestsAsync("shop"));
        Assert.Equal("pear1", (await flock.ReadSecretsAsync("shop-app"))["PASSWORD"]);
        await flock.Root.RunAsync("manifest get shop-app", "red");
        await flock.Root.RunAsync("history shop 4", "rollback to 2");
        await flock.Root.RunAsync("audit", "rollback shop --to 2");

        await flock.Root.RunAsync("rollback shop --to 3 --old-secrets");
        await flock.Root.RunAsync("rollback shop --to 1 --keep-secrets", "~ setting COLOR removed");
        Assert.Equal("pear2", (await flock.ReadSecretsAsync("shop-app"))["PASSWORD"]);
        Assert.Equal(first.Id, (await flock.ReadIntentAsync()).Lists["shop"].Body.Artifacts[0].Checksum);
    }

    [Fact]
    public async Task Ten_revisions_keep_their_images_and_secrets_and_older_ones_are_released()
    {
        var first = flock.Build("keep", "app", "1");
        await DeployAsync("keep", "1");
        flock.Build("keep", "app", "2");
        for (var version = 2; version <= 10; version++)
            await DeployAsync("keep", $"{version}");
        // Neither these nor the manifest's own history may push anything out.
        for (var count = 2; count <= 12; count++)
            await flock.Root.RunAsync($"scale keep-app {count}");
        for (var version = 0; version < ManifestRules.KeptVersions; version++)
            await flock.Root.RunAsync($"manifest set keep-app N={version}");

        await flock.Root.RunAsync($"files rm {first.Id}", "revision 1 of the list 'keep'", ExitCode.Refused);
        await flock.Root.RunAsync("rollback keep --to 1 --old-secrets");
        Assert.Equal("pear1", (await flock.ReadSecretsAsync("keep-app"))["PASSWORD"]);
        Assert.Equal(3, (long)(await ReadAsync("keep"))[0]!["number"]!);
        Assert.Equal(
            (await ReadAsync("keep")).Count,
            (await flock.ListAsync($"{HistoryKeys.Contents}keep/")).Entries.Count
        );

        await DeployAsync("keep", "11");
        var released = ReleasedFiles.Prefix + Checksum.Parse(first.Id).Hex;
        await flock.Info.CommitAsync(new([], [new(released, null)]), Cancel);
        await flock.Root.RunAsync("delete keep");
        Assert.DoesNotContain(await flock.ReadKeysAsync("keep"), it =>
            it.Key.Contains("histor") && !it.Key.Contains("manifest-")
        );
        Assert.NotNull(await flock.Info.GetAsync(released, Cancel));
    }

    [Fact]
    public async Task A_list_of_an_earlier_release_is_the_first_revision_and_scaling_is_no_deploy()
    {
        flock.Build("old", "app", "1");
        await DeployAsync("old", "1");
        var digests = await flock.ReadDigestsAsync("old");
        var written = (await flock.ReadKeysAsync("old")).Where(it =>
            it.Key.Contains("list-history") || it.Key.Contains("histories")
        );
        await flock.Info.CommitAsync(
            new([], [.. written.Select(it => new Contracts.Info.InfoWrite(it.Key, null))]),
            Cancel
        );
        await flock.Root.RunAsync("history old", "Revision 1: apply by");
        await flock.RefuseAsync("old", "rollback old", "no earlier revision");

        await DeployAsync("old", "2");
        await flock.Root.RunAsync("scale old-app 3");
        await flock.Root.RunAsync($"rollback {flock.At("old/compose.yaml")} --old-secrets", "back to revision 1");
        Assert.Equal(digests, await flock.ReadDigestsAsync("old"));
    }

    [Fact]
    public async Task A_rollback_is_guarded_like_an_apply()
    {
        flock.Build("guard", "app", "1");
        var former = await flock.AddOperatorAsync("former", "operate");
        await DeployAsync("guard", "1", former);
        await DeployAsync("guard", "2", more: $"db: {{{ApplyFlock.Nowhere}, volumes: [/data]}}", conf: "");
        await flock.RefuseAsync("guard", "rollback guard", "--remove-orphans");

        await flock.Root.RunAsync("operator remove former");
        await flock.RefuseAsync(
            "guard",
            "rollback guard --remove-orphans",
            "revision 1 can't be verified",
            ExitCode.Refused
        );

        await DeployAsync("guard", "3", "--remove-orphans");
        await flock.Root.RunAsync("manifest delete guard-app --force");
        await flock.Root.RunAsync("secret set guard-app PASSWORD", input: "plum");
        await flock.RefuseAsync("guard", "rollback guard --to 2 --old-secrets", "add --keep-secrets", ExitCode.Refused);
        await flock.Root.RunAsync("rollback guard --to 2 --keep-secrets");
    }

    [Fact]
    public async Task A_published_version_and_a_withdrawn_permission_are_respected()
    {
        for (var version = 1; version <= 3; version++)
            await flock.Root.RunAsync(
                $"publish {flock.Write("page", $"#!/bin/sh\n# {version}\n")} --as page1_{version}"
            );
        var list = flock.Write("pages.khan", "run page1_1 where name == \"none\"\n");
        await flock.Root.RunAsync("secret set page1 KEY", input: "pear");
        await flock.Root.RunAsync("secret allow page1 --all");
        await flock.Root.RunAsync($"apply {list}");
        await flock.Root.RunAsync("update page1 --to page1_2");
        await flock.Root.RunAsync("history pages", "Revision 2: update by");
        await flock.Root.RunAsync($"apply {flock.Write("pages.khan", "run page1_3 where name == \"none\"\n")}");
        await flock.Root.RunAsync("secret set page1 KEY", input: "plum");
        await flock.Root.RunAsync("secret allow page1 --all --remove");

        await flock.Root.RunAsync("rollback pages --to 2 --old-secrets");
        var intent = await flock.ReadIntentAsync();
        Assert.Equal("page1_2", intent.Lists["pages"].Services[0].Instance);
        Assert.Empty(intent.Manifests["page1"].Manifest!.AllowedNodes);
        Assert.Equal("pear", (await flock.ReadSecretsAsync("page1"))["KEY"]);
    }

    [Fact]
    public async Task An_operator_of_a_horde_rolls_back_there()
    {
        await flock.Root.RunAsync("horde create team --nodes all");
        await flock.Root.RunAsync($"operator key dora --out {flock.Flock.Folder}");
        await flock.Root.RunAsync(
            $"horde operator add dora --role deploy --horde team --key {flock.At("dora.operator.pub")}"
        );
        var node = flock.Flock[1];
        var root = Machines.Flock.Authority.OperatorRoster.KeyOf(flock.Flock.Key.PublicKey);
        var remote =
            $"--horde team --host {node.View.Current.Members[0].Address} --node-id {node.Id} --operator-key {flock.At("dora.operator")}";
        var first = flock.Build("blog", "app", "1");
        await DeployAsync("blog", "1", "--horde team");
        flock.Build("blog", "app", "2");
        await DeployAsync("blog", "2", $"{remote} --believe {root}");

        await flock.Root.RunAsync($"history blog {remote}", "changed blog-app: image, files, secret PASSWORD");
        await flock.Root.RunAsync("history blog", "There is no list", ExitCode.No);
        await flock.Root.RunAsync($"rollback blog --old-secrets {remote}");
        Assert.Equal(first.Id, (await flock.ReadIntentAsync()).Lists["team--blog"].Body.Artifacts[0].Checksum);
        Assert.Equal("pear1", (await flock.ReadSecretsAsync("team--blog-app"))["PASSWORD"]);
        await flock.Root.RunAsync($"audit {remote}", "rollback blog --to 1");
    }

    private async Task<JsonArray> ReadAsync(string list) =>
        JsonNode.Parse((await flock.Root.RunAsync($"history {list} --json")).Out)!["revisions"]!.AsArray();

    private async Task DeployAsync(
        string project,
        string version,
        string options = "",
        string more = "",
        string? conf = null
    )
    {
        flock.Write($"{project}/.env", $"PW=pear{version}\n");
        flock.Write($"{project}/app.conf", conf ?? $"version {version}\n");
        var text = $$$"""
            services:
              app: {build: ., {{{ApplyFlock.Nowhere}}}, volumes: ["./app.conf:/etc/app.conf:ro"], environment: {PASSWORD: "${PW}"}}
              {{{more}}}
            """;
        await flock.Root.RunAsync($"apply {flock.Write($"{project}/compose.yaml", text)} {options}".Trim());
    }
}
