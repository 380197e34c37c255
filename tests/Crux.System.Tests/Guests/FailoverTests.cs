using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Guests;

/// <summary>PostgreSQL on two copies, with the real DRBD. After each fault it must commit again, heal, and have every acknowledged row.</summary>
[Trait("Length", "Long")]
public sealed class FailoverTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task No_commit_is_lost_when_either_node_the_leader_or_all_lose_power() =>
        RunAsync(
            async (site, lab) =>
            {
                var first = lab[Role.Primary];
                await SurviveAsync(lab, new Fault(FaultKind.PowerCut, Role.Primary));
                Assert.NotEqual(first, lab[Role.Primary]);
                await SurviveAsync(
                    lab,
                    new(FaultKind.PowerCut, Role.Secondary),
                    new(FaultKind.PowerCut, Role.Leader),
                    new(FaultKind.PowerCutOfAll) { Duration = TimeSpan.Zero }
                );

                await site.SqlAsync(lab[Role.Primary], "delete from log where position = 3");
                Assert.Matches("^Lost: .* at position 3,", Assert.Single(await lab.CheckAsync()));
            }
        );

    [Fact]
    public Task Cut_links_make_no_second_writer() =>
        RunAsync(
            (_, lab) =>
                SurviveAsync(
                    lab,
                    new(FaultKind.Cut, Role.Primary, Role.Secondary),
                    new(FaultKind.OneWayCut, Role.Primary, Role.Secondary),
                    new(FaultKind.OneWayCut, Role.Secondary, Role.Primary),
                    new(FaultKind.Isolation, Role.Primary)
                )
        );

    [Fact]
    public Task A_frozen_node_that_wakes_neither_writes_nor_answers_with_old_rows() =>
        RunAsync(
            (_, lab) => SurviveAsync(lab, new(FaultKind.Freeze, Role.Primary), new(FaultKind.Freeze, Role.Secondary))
        );

    [Fact]
    public Task A_killed_daemon_or_launcher_causes_no_failover() =>
        RunAsync(
            async (_, lab) =>
            {
                var first = lab[Role.Primary];
                await SurviveAsync(lab, new(FaultKind.DaemonKill), new(FaultKind.LauncherKill));
                Assert.All(lab.History.Of(History.Database), operation => Assert.Equal(first, operation.Node));
            }
        );

    private static async Task SurviveAsync(FaultLab lab, params Fault[] faults)
    {
        foreach (var fault in faults)
        {
            Figure.Note($"{fault}: commits paused for {(await lab.InjectAsync(fault)).TotalSeconds:0.0} s");
            var findings = await lab.CheckAsync();
            Assert.True(findings.Count == 0, $"After {fault}:\n{string.Join('\n', findings.Take(20))}");
        }
    }

    private static Task RunAsync(Func<GuestSite, FaultLab, Task> story) =>
        GuestStory.RunAsync(async site => await story(site, await FaultLab.StartAsync(site, hasOthers: false, Cancel)));
}
