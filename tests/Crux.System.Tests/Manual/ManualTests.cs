using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Manual;

/// <summary>
/// Runs the commands of the tutorial and the guides, taken from the pages, on real daemons in network namespaces.
/// <c>crux</c>, <c>fulcrum</c>, skopeo, crun, restic, PostgreSQL and Python are real. machine.sh replaces these:
/// <list type="bullet">
/// <item><c>apt install</c> runs the package's postinst, and provides today's build;</item>
/// <item><c>systemctl</c> starts the launcher and the daemon with the users of their units, but without systemd's sandbox;</item>
/// <item><c>podman</c> builds nothing and saves a prepared image, and a local registry answers for Docker Hub (<see cref="TutorialImages"/>);</item>
/// <item><c>scp</c> copies between the hosts' folders, and <c>poweroff</c> kills all of a host;</item>
/// <item><c>ssh</c> knows only the commands of the guides. It upgrades nothing, and its reboot kills all of a host and starts it again.</item>
/// </list>
/// </summary>
[Trait("Length", "Long")]
public sealed class ManualTests
{
    internal const string Tutorial = "docs/tutorial/README.md";

    /// <summary>It needs DRBD, so <see cref="Guests.TutorialEndTests"/> follows it.</summary>
    internal const string LastStep = "\n## 8. ";

    [Fact]
    public Task The_tutorial_works_as_it_is_written() => FollowAsync([]);

    [Fact]
    public Task The_guides_work_on_the_flock_of_the_tutorial() =>
        FollowAsync(
            PagesIn(
                "guides",
                "troubleshooting postgresql rotate-a-secret patch-machines deploy-from-ci from-nomad from-kubernetes teams"
            )
        );

    // Security is last, because its rule closes the database to others. The checklist then takes the root key away.
    [Fact]
    public Task The_concepts_and_the_checklist_show_what_that_flock_prints() =>
        FollowAsync([
            .. PagesIn(
                "concepts",
                "README running-services safety healing updates order history jobs volumes containers"
            ),
            .. PagesIn("concepts", "networks connecting hordes manifests files group-info publishing envoys security"),
            .. PagesIn("guides", "before-production"),
        ]);

    [Fact]
    public void A_page_may_differ_from_the_output_only_in_numbers_ids_and_what_it_leaves_out()
    {
        var step = Assert.Single(
            PageStep.Read("```console\nnode1$ crux ps\nweb.0  node1  serving …\nweb.1  node2  serving …\n```\n")
        );

        Assert.Null(step.MissingIn("NAME\nweb.1 node3 serving 41\nweb.0 node1 serving 7\n"));
        Assert.NotNull(step.MissingIn("web.0 node1 serving 7\nweb.1 node2 backoff -\n"));
    }

    private static string[] PagesIn(string folder, string names) =>
        [.. names.Split(' ').Select(name => $"docs/{folder}/{name}.md")];

    private static async Task FollowAsync(string[] pages)
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        var lab = await NetLab.CreateAsync(Reader.Machines.Length, TestContext.Current.CancellationToken);
        await using var reader = new Reader(lab);
        await reader.PrepareAsync();
        await reader.FollowAsync(Tutorial, until: LastStep);
        if (pages.Length == 0)
            return;

        DebianImages.Nginx(lab.Directory.In("nginx"));
        await reader.PushAsync("nginx", "1.27");
        // Step 7 ends with the advice to switch node3 on again.
        await reader.DemandAsync("node3", "systemctl restart fulcrum");
        await reader.DemandAsync("node1", "until crux node safe-to-stop node2; do sleep 0.5; done");
        foreach (var page in pages)
            await reader.FollowAsync(page);
    }
}
