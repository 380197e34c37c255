using Crux.Documents;
using Crux.Intent.History;

namespace Crux.Cli.Tests.Applying;

/// <summary>A project's text files stay in the store only for as long as a kept revision needs them.</summary>
public sealed class ReleasedFileTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    [Fact]
    public async Task Each_kept_revision_has_its_file_and_no_older_one_stays()
    {
        const int Deploys = HistoryBook.KeptRevisions + 3;
        for (var version = 1; version <= Deploys; version++)
            await DeployAsync("busy", version);

        Assert.Equal(HistoryBook.KeptRevisions, await CountSecretsAsync("busy-app"));
        await flock.Root.RunAsync("manifest revert busy-app 1");
        Assert.Equal($"version {Deploys}", (await flock.ReadSecretsAsync("busy-app"))["shipped.app.conf"]);
        await flock.Root.RunAsync("rollback busy --to 4");
        Assert.Equal("version 4", (await flock.ReadSecretsAsync("busy-app"))["shipped.app.conf"]);
    }

    [Fact]
    public async Task A_deleted_preview_leaves_nothing_and_neither_does_a_service_that_it_had_dropped()
    {
        await DeployAsync("preview", 1, hasWorker: true);
        await DeployAsync("preview", 2);
        Assert.Equal(1, await CountSecretsAsync("preview-worker"));

        await flock.Root.RunAsync("delete preview");

        Assert.DoesNotContain(await flock.ReadKeysAsync("preview"), it =>
            it.Key.Contains("secret") || it.Key.Contains("manifest")
        );
    }

    [Fact]
    public async Task A_delete_keeps_the_other_secrets_and_the_same_project_can_be_applied_again()
    {
        await DeployAsync("again", 1);
        await flock.Root.RunAsync("secret set again-app TOKEN", input: "pear");

        await flock.Root.RunAsync("delete again");
        Assert.Equal(1, await CountSecretsAsync("again-app"));

        await DeployAsync("again", 1);
        var secrets = await flock.ReadSecretsAsync("again-app");
        Assert.Equal(("version 1", "pear"), (secrets["shipped.app.conf"], secrets["TOKEN"]));
    }

    private async Task<int> CountSecretsAsync(string service) =>
        (await flock.ListAsync(ManifestKeys.SecretsOf(service))).Entries.Count;

    private async Task DeployAsync(string project, int version, bool hasWorker = false)
    {
        const string Service = $$"""{build: ., {{ApplyFlock.Nowhere}}, volumes: [./app.conf:/app.conf:ro]}""";
        flock.Build(project, "app", "1");
        flock.Build(project, "worker", "1");
        flock.Write($"{project}/app.conf", $"version {version}");
        var text = $"services:\n  app: {Service}\n{(hasWorker ? $"  worker: {Service}\n" : "")}";
        await flock.Root.RunAsync($"apply {flock.Write($"{project}/compose.yaml", text)} --remove-orphans");
    }
}
