using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary>What <c>crux status</c> names although no instance crashes.</summary>
public sealed class TroubleTests
{
    private readonly SimulatedFlock _flock = new(3);

    private IEnumerable<string> Troubles =>
        StateView
            .Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true })
            .Troubles.Select(it => $"{it.Kind}: {it.Text}");

    [Fact]
    public void A_node_that_refuses_a_start_is_named_for_ten_minutes_although_another_takes_the_instance()
    {
        _flock.Nodes[0].Refusal = "Read-only file system.";
        _flock.Apply("run web1");
        _flock.Run(590);
        Assert.Equal(1, _flock.Serving("web1"));
        Assert.Equal(["node-refuses: n1 has refused to start web1: Read-only file system."], Troubles);

        _flock.Run(30);
        Assert.Empty(Troubles);
    }

    [Fact]
    public void A_node_is_no_longer_named_once_it_has_started_the_service()
    {
        _flock.Nodes[0].Refusal = "Read-only file system.";
        _flock.Apply("run web1 on all");
        _flock.Run(20);
        Assert.Contains(Troubles, it => it.StartsWith("node-refuses", StringComparison.Ordinal));

        _flock.Nodes[0].Refusal = "";
        _flock.Run(60);
        Assert.Empty(Troubles);
    }

    [Fact]
    public void A_program_that_no_node_can_start_is_not_blamed_on_the_nodes()
    {
        _flock.Apply("run web1 { exec \"/missing\" }");
        _flock.Run(20);

        Assert.StartsWith("service-short", Assert.Single(Troubles));
    }

    [Fact]
    public void A_manifest_whose_rollout_was_reverted_is_named_until_a_later_one_runs()
    {
        _flock.SetManifest("pw=old");
        _flock.Apply("run web1 { env PW = \"${manifest.pw}\" }");
        _flock.RunUntil("done");
        _flock.SetManifest("pw=new");
        _flock.RunUntil("done");
        Assert.Empty(Troubles);

        Assert.Null(_flock.Control("revert"));
        _flock.RunUntil("reverted");
        Assert.Equal(
            ["manifest-stale: web1 still runs with its earlier manifest and secrets, because the change was reverted."],
            Troubles
        );

        _flock.SetManifest("pw=newer");
        _flock.RunUntil("done");
        Assert.Empty(Troubles);
    }

    [Fact]
    public void A_build_that_was_reverted_is_named_until_the_next_update()
    {
        _flock.SetManifest("pw=old");
        _flock.Apply("run web1 { env PW = \"${manifest.pw}\" }");
        _flock.RunUntil("done");
        _flock.Update(2, "crash");
        _flock.RunUntil("reverted");
        Assert.StartsWith("update-reverted: The last update of web1 was reverted: ", Assert.Single(Troubles));

        _flock.Update(3);
        _flock.RunUntil("done");
        Assert.Empty(Troubles);
    }

    [Fact]
    public void A_job_that_waits_for_another_service_is_named()
    {
        _flock.Apply("every \"* * * * *\" run backup1 after db1 { exec \"/quit\" }");
        _flock.Run(70);

        Assert.Equal(
            ["job-failed: The job backup1 can't start: it waits for 1 of db1 to serve (no list runs it)."],
            Troubles
        );
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(
        "port http",
        "service-short: web1 has 0 of 1 serving: web1.0 on n1 has exited with 0, and its 'restart' setting leaves it at that."
    )]
    public void An_exit_with_0_makes_only_a_server_short(string setting, string trouble)
    {
        _flock.Apply($"run web1 {{\nexec \"/quit\"\nrestart on-failure\n{setting}\n}}");
        _flock.Run(10);

        Assert.Equal((trouble, trouble.Length > 0), (string.Concat(Troubles), _flock.State.Services[0].Server));
    }
}
