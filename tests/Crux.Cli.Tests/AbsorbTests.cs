using Crux.Machines.Flock.Authority;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class AbsorbTests
{
    private static readonly ForeignSighting Survivor = new("main", "prod", 0x0bad, StaticNode.At(9));

    [Fact]
    public async Task An_absorb_is_shown_first_and_done_when_it_is_meant()
    {
        await using var node = await BesideAsync(Survivor);
        var shown = await AbsorbAsync(node);
        Assert.Equal(ExitCode.No, shown.Code);
        Assert.Contains("members    3", shown.Out, StringComparison.Ordinal);
        Assert.Contains("Nothing was done", shown.Out, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);

        var done = await AbsorbAsync(node, "--yes", "--json");
        Assert.Equal(ExitCode.Ok, done.Code);
        Assert.True(done.Json.GetProperty("ordered").GetBoolean());
        Assert.True(done.Json.GetProperty("isNear").GetBoolean());
        Assert.Equal((OrderKind.Absorb, (Id128)0x5ea1), (node.Desk.Orders.Single().Kind, node.Desk.Orders.Single().Lineage));
    }

    /// <summary>It ended with 0, and left the flock unsealed for one that it could never join.</summary>
    [Theory, InlineData("lab", "prod"), InlineData("main", "other")]
    public async Task A_survivor_of_another_bloc_or_name_is_refused(string bloc, string flock)
    {
        await using var node = await BesideAsync(Survivor with { Bloc = bloc, Flock = flock });
        var run = await AbsorbAsync(node, "--yes");
        Assert.Equal(ExitCode.Refused, run.Code);
        Assert.Contains($"That flock is {bloc}/{flock}", run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Desk.Orders);
    }

    [Fact]
    public async Task The_preview_names_whom_nobody_would_keep_out_any_more()
    {
        await using var node = await BesideAsync(Survivor);
        Assert.DoesNotMatch("admission|shut out", (await AbsorbAsync(node)).Out);
        node.Keys.Now = node.Keys.Now with { NeedsApproval = true, ShutOut = [new(StaticNode.Id(4), 1790, true)] };
        Assert.Matches($@"admission .*\nshut out .*\n +{StaticNode.Id(4)}\n", (await AbsorbAsync(node)).Out);
    }

    [Fact]
    public async Task A_flock_whose_nodes_are_members_by_now_is_neither_foreign_nor_near()
    {
        await using var node = await BesideAsync(Survivor with { At = StaticNode.At(2) });
        Assert.DoesNotContain("foreign", (await node.RunAsync("flock", "show")).Out, StringComparison.Ordinal);
        Assert.False((await AbsorbAsync(node, "--json")).Json.GetProperty("isNear").GetBoolean());
    }

    [Fact]
    public async Task Who_has_named_the_wrong_flock_is_told_the_way_back()
    {
        await using var node = await BesideAsync(Survivor);
        node.Desk.Standing = node.Desk.Standing with { Sealing = new SealStatus(0, 0, "", AbsorbedInto: 0x77) };
        Assert.Contains("crux flock seal", (await AbsorbAsync(node, "--yes")).Error, StringComparison.Ordinal);
        Assert.Contains("crux flock seal", (await node.RunAsync("flock", "show")).Out, StringComparison.Ordinal);
        Assert.Contains("crux flock seal", (await node.RunAsync("doctor")).Out, StringComparison.Ordinal);
    }

    private static async Task<StaticNode> BesideAsync(ForeignSighting other)
    {
        var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with { Foreigners = [other] });
        node.WriteKey();
        return node;
    }

    private static Task<Transcript> AbsorbAsync(StaticNode node, params string[] more) => node.RunAsync(["flock", "absorb", Survivor.Uuid.ToString(), "--operator-key", node.KeyPath, .. more]);
}
