using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>The day of <c>bench/run datacenter</c> on a small site. It asserts counts, and no times.</summary>
public sealed class DatacenterTests
{
    private const int FewNodes = 40,
        AllNodes = 200,
        Lines = 5;

    /// <summary>How reports fall into steps varies from run to run. Work that grows with the site would be five times as much.</summary>
    private const double MaxGrowth = 1.5;

    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(8);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_site_of_200_hollow_nodes_gets_through_the_day_and_a_changed_line_costs_what_it_costs_on_40()
    {
        await using var site = await HollowSite.StartAsync(AllNodes, usesEtcd: false, Cancel);
        var day = new DatacenterDay(site, new SiteLists(site.Files.Folder, nodesPerTeam: FewNodes), Cancel);
        var watch = new OperatorWatch(site.Real, "60s", pause: TimeSpan.FromSeconds(1), Cancel);

        await day.ConnectAsync(FewNodes);
        await day.ApplyAsync();
        var onFew = await ChangeLinesAsync(day);
        await day.ConnectAsync(AllNodes);
        var applied = await watch.DuringAsync("the lists are applied", day.ApplyAsync);
        Assert.InRange(applied.Plans, 1, day.Instances);
        var onAll = await ChangeLinesAsync(day);
        Assert.InRange(onAll.Plans, Lines, MaxGrowth * onFew.Plans);
        Assert.InRange(onAll.MessageBytes, Lines, MaxGrowth * onFew.MessageBytes);

        await day.RollOutAsync();
        await watch.DuringAsync("a rack is lost", day.LoseRackAsync);
        var leader = site.Real.Leader.Process;
        await watch.DuringAsync("the leader is killed", () =>
            day.ReplaceLeaderAsync(() => leader.Signal(LabSignal.Kill))
        );
        await day.CutPowerAsync();
        await site.RestartAsync();
        await watch.DuringAsync("power returns", () => day.ReturnAsync(ReturnTime));

        var unanswered = watch.Answers.Where(answer => answer.Failure is not null).ToList();
        Assert.True(unanswered.Count == 0, string.Join('\n', unanswered));
    }

    private static async Task<Usage> ChangeLinesAsync(DatacenterDay day)
    {
        await day.WhenQuietAsync();
        await day.DemandRecordsAsync();
        var usage = await day.ChangeLinesAsync(Lines);
        TestContext.Current.TestOutputHelper?.WriteLine($"{day.Instances} instances: {usage}");
        return usage;
    }
}
