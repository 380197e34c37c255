using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests;

public sealed class ChangeRuleTests
{
    private const string Volume = "volume data at \"/data\"";
    private const string Mount = "mount \"/srv/data\" at \"/data\"";
    private const string Image = "image \"registry.example/db:latest\"";
    private const string None = "none";

    private readonly SimulatedFlock _flock = SimulatedContainers.NewFlock(3);

    [Theory]
    [InlineData(Volume, "volume dta at \"/data\"", Objection.SwitchVolumes)]
    [InlineData(Volume, "volume data at \"/dat\"", Objection.SwitchVolumes)]
    [InlineData(Volume, Mount, Objection.SwitchVolumes)]
    [InlineData(Volume, "tmpfs \"/data\"", Objection.SwitchVolumes)]
    [InlineData(Volume, "env A = 1", Objection.SwitchVolumes)]
    [InlineData(Volume, $"{Volume}\nvolume inner at \"/data/base\"", Objection.SwitchVolumes)]
    [InlineData(Mount, Volume, Objection.SwitchVolumes)]
    [InlineData(Mount, "mount \"/srv/other\" at \"/data\"", Objection.SwitchVolumes)]
    [InlineData($"{Mount} shared", "mount \"/srv/other\" at \"/data\" shared", Objection.SwitchVolumes)]
    [InlineData(Volume, $"{Volume}\nvolume logs at \"/logs\"\nenv A = 1", None)]
    [InlineData(Volume, $"{Volume}\nmount \"/srv/a.conf\" at \"/data/a.conf\" read-only", None)]
    [InlineData(Mount, $"{Mount} read-only", None)]
    [InlineData($"{Mount} read-only", "mount \"/srv/other\" at \"/data\" read-only", None)]
    [InlineData("env A = 1", Volume, None)]
    public void A_change_that_starts_a_service_on_other_data_needs_a_flag(string before, string after, string flag)
    {
        _flock.RunContainers($"run db1 {{\n{before}\n}}", seconds: 10);

        Assert.Equal(flag, FlagsFor($"run db1 {{\n{after}\n}}"));
    }

    [Theory]
    [InlineData(Volume, "volume dta at \"/data\"", Objection.SwitchVolumes)]
    [InlineData(Mount, Volume, Objection.SwitchVolumes)]
    [InlineData(Volume, "env A = 1", Objection.SwitchVolumes)]
    [InlineData(Volume, Volume, None)]
    [InlineData(Mount, Mount, None)]
    public void So_does_one_after_the_list_was_deleted(string before, string after, string flag)
    {
        _flock.RunContainers($"run db1 {{ {before} }}", seconds: 10);
        Delete();

        Assert.Equal(flag, FlagsFor($"run db1 {{ {after} }}"));
    }

    [Theory]
    [InlineData("", Volume, "x2", Volume, Objection.SwitchVolumes)]
    [InlineData("", Volume, "on all", Volume, Objection.SwitchVolumes)]
    [InlineData("", Mount, "x2 apart node", Mount, Objection.SwitchVolumes)]
    [InlineData("", Mount, "x2", Mount, "")]
    [InlineData("", Mount, "x2", $"{Mount} shared", None)]
    [InlineData("", Volume, "x0", Volume, None)]
    [InlineData("x2", Volume, "x3", Volume, None)]
    public void One_instance_with_storage_does_not_simply_become_several(
        string was,
        string before,
        string count,
        string after,
        string flag
    )
    {
        _flock.RunContainers($"run db1 {was} {{ {before} }}", seconds: 10);

        Assert.Equal(flag, FlagsFor($"run db1 {count} {{ {after} }}"));
    }

    [Theory]
    [InlineData($"run web1\nrun ordres1 {{ {Volume} }}", Objection.RemoveOrphans)]
    [InlineData("run web1", Objection.RemoveOrphans)]
    [InlineData("run blog1", Objection.RemoveOrphans)]
    [InlineData($"run orders1 {{ {Volume} }}", None)]
    public void Dropping_a_service_with_storage_or_all_services_needs_a_flag(string next, string flag)
    {
        _flock.RunContainers($"run web1\nrun orders1 {{ {Volume} }}", seconds: 10);

        Assert.Equal(flag, FlagsFor(next));
    }

    [Fact]
    public void Another_list_does_not_run_the_same_image_on_the_same_mount()
    {
        _flock.RunContainers($"run db1 {{\n{Image}\n{Mount}\n}}", seconds: 10, name: "first");

        Assert.Equal("", FlagsFor($"run db2 {{\n{Image}\n{Mount}\n}}"));
        Assert.Equal(None, FlagsFor($"run db2 {{\nimage \"registry.example/other:1\"\n{Mount}\n}}"));
    }

    [Fact]
    public void A_tag_that_has_moved_since_the_list_was_deleted_needs_a_flag()
    {
        const string List = $"run db1 {{\n{Image}\n{Volume}\n}}";
        _flock.RunContainers(List, seconds: 10);
        Delete();
        var moved = SimulatedContainers.Body(List);
        moved.Artifacts[0].Checksum = $"sha256:{2:x64}";

        Assert.Equal(Objection.Pull, Assert.Single(Objections(moved)).Flag);
        Assert.Equal(None, FlagsFor(List));

        _flock.RunContainers(List, seconds: 10);
        Assert.Empty(_flock.Proctor.Intent.LastImages);
    }

    [Theory]
    [InlineData("run db1", "")]
    [InlineData("run db1 { volume inner at \"/data/base\" }", "")]
    [InlineData($"run db1 {{ {Volume} }}", None)]
    [InlineData($"run db1 {{ {Mount} }}", None)]
    [InlineData("run db1 { tmpfs \"/data\" }", None)]
    [InlineData("once db1", None)]
    public void A_new_statement_says_what_becomes_of_the_volume_of_its_image(string statement, string flag)
    {
        _flock.Run(20);

        var objections = Objections(WithImageVolume(statement));

        Assert.Equal(flag, objections.SingleOrDefault()?.Flag ?? None);
        Assert.All(objections, objection =>
            Assert.Contains("add the line: volume data at \"/data\" from image", objection.Text)
        );
    }

    [Fact]
    public void One_that_runs_without_such_a_line_is_refused_only_when_its_instances_are_replaced()
    {
        _flock.RunContainers("run db1", seconds: 20);

        Assert.Empty(Objections(WithImageVolume("run db1 x2\nrun job1 x0 { tmpfs \"/data\" }")));
        Assert.Single(Objections(WithImageVolume("run db1 { env A = 1 }")));
    }

    [Fact]
    public void A_flag_lifts_only_its_own_objections()
    {
        Objection[] objections =
        [
            new("a", "A.", Objection.SwitchVolumes),
            new("", "B.", Objection.RemoveOrphans),
            new("c", "C."),
        ];

        Assert.Equal("Nothing was changed. B. C.", Objection.FindRefusal(objections, [Objection.SwitchVolumes, ""]));
        Assert.Null(Objection.FindRefusal(objections[..2], [Objection.SwitchVolumes, Objection.RemoveOrphans]));
    }

    [Fact]
    public void A_fixed_published_port_stays_on_its_node_unless_that_is_drained()
    {
        const string Admin = "run web1 {\nnetwork private\nport http = 80 publish 9090 on 127.0.0.1\n";
        _flock.RunContainers($"{Admin}}}\nrun crowd1 x4 where name == \"n1\"", name: "first", seconds: 0);
        _flock.Run(20);
        var home = _flock.Where("web1");
        _flock.RunContainers($"run crowd2 x8 where name == \"{home}\"");
        var node = _flock.Nodes.Single(it => it.Name == home);

        _flock.Invariant = () => Assert.Contains(_flock.Where("web1"), (string[])["", home]);
        _flock.Write(IntentKeys.Rebalance, []);
        _flock.Run(30);
        node.Crashes.Add("web1");
        _flock.Run(120);
        node.Crashes.Clear();
        _flock.RunContainers($"{Admin}env A = 1\n}}", name: "first");
        Assert.Equal(home, _flock.Where("web1"));

        _flock.Invariant = () => { };
        _flock.Write(IntentKeys.Drains + node.Id, []);
        _flock.Run(30);
        Assert.DoesNotContain(_flock.Where("web1"), (string[])["", home]);
    }

    [Theory]
    [InlineData("every \"0 3 13 * 5\" run a1 {\nenv A = 1\n}", "")]
    [InlineData("every \"0 0 3 1-7 * MON\" run a1 {\nenv A = 1\n}", "")]
    [InlineData($"run a1 {{\n{Volume}\nsnapshot every \"0 3 1 * 0\" keep 3\n}}", "")]
    [InlineData("every \"0 3 * * MON#1\" run a1 {\nenv A = 1\n}", None)]
    [InlineData("every \"0 3 */2 * 5\" run a1 {\nenv A = 1\n}", None)]
    [InlineData("every \"@weekly\" run a1 {\nenv A = 1\n}", None)]
    public void A_schedule_that_cron_reads_otherwise_is_refused_unless_it_is_applied_already(string text, string flag)
    {
        _flock.Run(5);
        Assert.Equal(flag, FlagsFor(text));

        _flock.RunContainers(text, seconds: 5);
        Assert.Equal(None, FlagsFor(text));
    }

    private static ListBody WithImageVolume(string text)
    {
        var body = SimulatedContainers.Body(text);
        foreach (var artifact in body.Artifacts)
            artifact.Volumes.Add("/data");
        return body;
    }

    private void Delete()
    {
        _flock.Commit(
            ListChange.Delete(_flock.Proctor.Intent, "shop").ToTransaction(allowsStop: false, default).Writes
        );
        _flock.Run(10);
    }

    private List<ListObjection> Objections(ListBody body) => [.. _flock.Preview(new() { List = body }).Objections];

    private string FlagsFor(string text) =>
        Objections(SimulatedContainers.Body(text)) is [_, ..] found
            ? string.Join(' ', found.Select(it => it.Flag).Distinct())
            : None;
}
