using Crux.System.Tests.Lab;
using Crux.System.Tests.Networks;

namespace Crux.System.Tests.Application;

/// <summary>A named volume with a job, replicas and a reader, on real daemons with rsync and restic.</summary>
public sealed class SharedVolumeTests
{
    private const string Project = """
        name: blog
        x-app: &app
          image: app:1
          stop_signal: SIGKILL
          x-crux: [where name != "node1"]
        services:
          seed:
            <<: *app
            command: sh -c 'echo seeded >/data/seed'
            volumes: [files:/data]
          writer:
            <<: *app
            user: "70"
            scale: 2
            command: sh -c 'n=0; while :; do n=$$((n+1)); row="$$HOSTNAME $$$$ $$(date +%s) $$n"; echo "$$row" >>/data/rows && echo "wrote $$row"; sleep 0.05; done'
            volumes: [files:/data, /scratch]
            depends_on: {seed: {condition: service_completed_successfully}}
          reader:
            <<: *app
            command: /bin/busybox sleep 600
            volumes: [files:/data:ro]
        volumes:
          files:
        """;

    private const string Read = "crux exec blog-reader -- /bin/busybox";

    [Fact]
    public async Task It_drains_with_all_its_users_and_comes_back_with_them_after_its_node_has_died()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.PushAsync("library/app:1", folder =>
            _ = new TestImage(folder, "{}", [], topLayer: TestImage.Folders(user: 70, "data", "scratch"))
        );
        site.Flock.Write("compose.yaml", Project);
        var shell = site.Shell;
        await shell.RunAsync("mkdir backups; crux backup target set $LAB/backups");
        await site.ApplyAsync("compose.yaml");
        Assert.Matches(
            @"blog\.0\.files +node\d +in-use .* blog-reader, blog-seed, blog-writer",
            await shell.RunAsync("crux volume ls")
        );
        var first = await FindNodeAsync(site);

        await shell.RunAsync($"crux node drain {first} --move-volumes --wait; crux node undrain {first}");

        var second = await FindNodeAsync(site);
        Assert.NotEqual(first, second);
        var written = (await shell.RunAsync("crux logs blog-writer --tail 100000 | grep -oP 'wrote \\K.*'")).Split(
            '\n'
        );
        Assert.Empty(written.Except((await shell.RunAsync($"{Read} cat /data/rows")).Split('\n')));
        Assert.Equal("70\nseeded\n", await shell.RunAsync($"{Read} stat -c %u /data/rows; {Read} cat /data/seed"));
        await shell.RunAsync(
            "crux volume snapshot blog.files; crux volume snapshot blog-writer.0; crux volume snapshot blog-writer.1"
        );
        Assert.Matches(
            @"blog-\w+, blog-\w+\s+use",
            await shell.RunAsync("crux volume restore blog-reader.0 --overwrite", expected: 5)
        );

        await site.CutPowerAsync(site.Flock.Nodes.Single(node => node.Name == second));
        await shell.UntilAsync("crux volume ls | grep 'blog.0.files .* unknown'");
        await shell.UntilAsync("crux why blog-reader 2>&1 | grep 'crux volume restore blog.0 --lost'");
        Assert.Contains(
            "old copy",
            await shell.RunAsync($"crux volume restore blog.files --lost --to {first}", expected: 5)
        );
        await shell.UntilAsync($"crux volume restore blog.files --lost --overwrite --to {first}");

        await shell.UntilAsync($"[ $(crux ps | grep -c '{first} *serving') = 3 ]");
        Assert.Empty(written.Except((await shell.RunAsync($"{Read} cat /data/rows")).Split('\n')));
    }

    private static async Task<string> FindNodeAsync(NetworkSite site) =>
        Assert.Single((await site.Flock.WhenServingAsync(3)).Select(it => it.Node).Distinct());
}
