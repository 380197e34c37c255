using Crux.System.Tests.Application;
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
/// premises.sh provides what a guide takes for granted, such as a file of the reader's or a lost machine.
/// </summary>
public sealed class ManualTests
{
    internal const string Tutorial = "docs/tutorial/README.md";

    /// <summary>It needs DRBD, so <see cref="Guests.TutorialEndTests"/> follows it.</summary>
    internal const string LastStep = "\n## 8. ";

    private static readonly string[] FirstGuides = PagesIn(
        "guides",
        "troubleshooting postgresql rotate-a-secret patch-machines deploy-from-ci from-nomad from-kubernetes teams"
    );

    // The guide to Compose deletes the tutorial's project, whose host name the last one needs.
    private static readonly string[] DailyGuides = PagesIn(
        "guides",
        "survive-a-loss instances logs alerts dashboard ingress route-options compose load"
    );

    private static readonly string[] RareGuides = PagesIn("guides", "peers upgrading backup");

    // Security is last, because its rule closes the database to others. The checklist then takes the root key away.
    private static readonly string[] Concepts =
    [
        .. PagesIn("concepts", "README running-services safety healing updates order history jobs volumes containers"),
        .. PagesIn("concepts", "networks connecting hordes manifests files group-info publishing envoys security"),
        .. PagesIn("guides", "before-production"),
    ];

    [Fact, Trait("Length", "Long")]
    public Task The_tutorial_works_as_it_is_written() => FollowAsync([]);

    [Fact, Trait("Length", "Long")]
    public Task The_guides_work_on_the_flock_of_the_tutorial() => FollowAsync(FirstGuides);

    [Fact, Trait("Length", "Long")]
    public Task The_guides_to_daily_work_and_to_routes_work_on_that_flock() => FollowAsync(DailyGuides);

    [Fact, Trait("Length", "Long")]
    public Task That_flock_gets_a_peer_and_a_new_daemon_and_is_lost_and_restored() => FollowAsync(RareGuides);

    [Fact, Trait("Length", "Long")]
    public Task The_concepts_and_the_checklist_show_what_that_flock_prints() => FollowAsync(Concepts);

    [Fact]
    public void Every_block_of_commands_in_the_tutorial_and_the_guides_is_followed_or_says_why_not()
    {
        string[] followed = [Tutorial, ShopGuideTests.Page, .. FirstGuides, .. DailyGuides, .. RareGuides, .. Concepts];
        var guides = Directory.GetFiles(Path.Combine(Programs.Root, "docs/guides"), "*.md");
        var untested =
            from page in guides.Select(path => Path.GetRelativePath(Programs.Root, path)).Append(Tutorial)
            let text = File.ReadAllText(Path.Combine(Programs.Root, page))
            from block in PageStep.Untested(text, followed.Contains(page))
            select $"{page}:\n{block}\n";

        const string Advice =
            "Write these as 'console' blocks with a machine's prompt, and name the page in this class";
        Assert.True(!untested.Any(), $"{Advice}:\n{string.Concat(untested)}");
    }

    [Theory]
    [InlineData("```console\nnode1$ crux ps\n```", true, false)]
    [InlineData("```console\nnode1$ crux ps\n```", false, true)]
    [InlineData("```console\nnode1$ crux ps\n$ crux status\n```", true, true)]
    [InlineData("```text\n$ crux ps\n```", true, true)]
    [InlineData("```sh\ncrux ps\n```", true, true)]
    [InlineData("1. Look:\n   ```sh\n   crux ps\n   ```", true, true)]
    [InlineData("```sh\n# look.sh\ncrux ps\n```", true, false)]
    [InlineData("<!-- Not run: it needs a public service. -->\n```sh\ncrux ps\n```", false, false)]
    public void A_block_that_the_reader_would_skip_is_found(string page, bool isFollowed, bool isFound) =>
        Assert.Equal(isFound, PageStep.Untested(page, isFollowed).Any());

    [Fact]
    public void A_page_may_differ_from_the_output_only_in_numbers_ids_and_what_it_leaves_out()
    {
        var step = Assert.Single(
            PageStep.Read("```console\nnode1$ crux ps\nweb.0  node1  serving …\nweb.1  node2  serving …\n```\n")
        );

        Assert.Null(step.MissingIn("NAME\nweb.1 node3 serving 41\nweb.0 node1 serving 7\n"));
        Assert.NotNull(step.MissingIn("web.0 node1 serving 7\nweb.1 node2 backoff -\n"));
        Assert.NotNull(new PageStep("node1", "curl -i", ["HTTP/2 401"]).MissingIn("HTTP/2 200 \r\n"));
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
        await reader.DemandAsync("node1", "until crux node safe-to-stop node2 --allow-stop; do sleep 0.5; done");
        foreach (var page in pages)
            await reader.FollowAsync(page);
    }
}
