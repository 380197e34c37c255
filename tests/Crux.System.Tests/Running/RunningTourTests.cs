using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>The tour with the arguments that <c>./try</c> gives it.</summary>
public sealed class RunningTourTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_tour_runs_programs_moves_them_and_leaves_a_flock_for_a_newcomer()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var samples = new LabDirectory();
        foreach (var version in new[] { "2_3", "2_4" })
            Directory.CreateSymbolicLink(samples.In($"galumph{version}"), Programs.Galumph(version));
        await using var tour = await TourRun.StartAsync(
            cancel,
            "--samples",
            samples.FullName,
            "--crux",
            Programs.CruxCli,
            "--keep",
            "--json"
        );
        try
        {
            await Eventually.HoldsAsync(
                Limit,
                () =>
                    tour.Process.HasExited || tour.Process.LastLine.StartsWith("{\"", StringComparison.Ordinal)
                        ? null
                        : tour.Process.Story,
                cancel
            );
            Figure.Note(tour.Process.Out);
            Assert.True(tour.Summary.GetProperty("ok").GetBoolean(), tour.Process.Out);
            Assert.Equal(
                ["power on", "seal", "publish", "register", "call", "update", "revert", "lose the leader", "move"],
                tour.Summary.GetProperty("acts").EnumerateArray().Select(act => act.GetProperty("act").GetString())
            );

            Assert.Matches(@"http://127\.0\.0\.1:\d+/#token=\w{32}", tour.Process.Out);
            Assert.Contains("It answers: Galumph greets you from", tour.Process.Out);
            Assert.Matches(@"ingress:\n +http://127\.[\d.]+:\d+/\n", tour.Process.Out);
            var exports = tour.Process.Out.Split('\n').Single(line => line.Contains("export ")).Trim().Split(' ')[1..];
            var run = tour.Lab.Start(
                "crux",
                "env",
                [
                    .. exports,
                    Programs.CruxCli,
                    "run",
                    Path.Combine(Programs.Root, "samples/hello.sh"),
                    "--as",
                    "hello_1",
                    "-n",
                    "3",
                    "--timeout",
                    "60s",
                ]
            );
            Assert.True(await run.WaitForExitAsync(Limit, cancel) == 0, run.Story);
            Assert.Contains("3 of 3 serving", run.Out);
        }
        finally
        {
            tour.Process.Signal(LabSignal.Interrupt);
            await tour.Process.WaitForExitAsync(Limit, CancellationToken.None);
        }
        Assert.Empty(tour.Leftovers);
    }
}
