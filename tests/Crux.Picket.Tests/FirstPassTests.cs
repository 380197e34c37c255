using Crux.Contracts.Instances;
using Crux.Picket.Checks;

namespace Crux.Picket.Tests;

public sealed class FirstPassTests
{
    [Theory]
    [InlineData(5_000, "--++--++--", -1)]
    [InlineData(5_000, "-++++-+++++++", 11)]
    [InlineData(3_600_000, "+++++++++++++++++++++++++++++++++", 30)]
    public void Without_a_listener_a_check_must_pass_for_a_whole_period(int periodMs, string eachSecond, int serves)
    {
        var first = FirstPass.Of(SpecOf(periodMs))!;

        var results = eachSecond.Select(
            (sign, second) => first.Weigh(new CheckResult().After(sign == '+' ? null : "no"), second * 1_000L)
        );

        Assert.Equal(serves, results.ToList().FindIndex(it => it.HasPassed));
    }

    [Fact]
    public void Any_pass_counts_in_a_container_that_fills_no_volume()
    {
        var spec = SpecOf(5_000);
        spec.Volumes[0].ReadOnly = true;

        Assert.Null(FirstPass.Of(spec));
    }

    [Theory]
    [InlineData("   0: 00000000:1538 00000000:0000 0A 00000000:00000000", true)]
    [InlineData("   0: 00000000000000000000000000000000:1538 00000000000000000000000000000000:0000 0A 0:0", true)]
    [InlineData("   0: 0B00007F:0035 00000000:0000 0A 00000000:00000000", false)]
    [InlineData("   0: 00000000000000000000000001000000:6989 00000000000000000000000000000000:0000 0A 0:0", false)]
    [InlineData("   1: 0200D00A:9C40 0300D00A:1538 01 00000000:00000000", false)]
    [InlineData("  sl  local_address rem_address   st tx_queue rx_queue", false)]
    public void Only_a_listener_that_others_can_reach_counts(string line, bool expected) =>
        Assert.Equal(expected, FirstPass.IsOpenListener(line));

    private static InstanceSpec SpecOf(int periodMs) =>
        new()
        {
            Instance = "db1_1",
            PrivateNetwork = true,
            Container = new() { LikeDocker = true },
            Check = new() { Kind = CheckKind.Exec, PeriodMs = periodMs },
            Volumes = { new VolumeSpec { Name = "data" } },
        };
}
