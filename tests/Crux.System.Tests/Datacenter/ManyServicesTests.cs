using Crux.System.Tests.Running;

namespace Crux.System.Tests.Datacenter;

/// <summary>Real daemons with real processes, and one large list.</summary>
public sealed class ManyServicesTests
{
    private const int Nodes = 20,
        Services = 1_000,
        Instances = 2 * Services;

    private const string First = "/bin/sleep 7301",
        OneChanged = "/bin/sleep 7302",
        AllChanged = "/bin/sleep 7303";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    [Fact, Trait("Length", "Long")]
    public async Task Twenty_daemons_take_a_list_of_1000_services_then_one_changed_line_then_all_lines_changed()
    {
        await using var flock = await RunningFlock.CreateAsync(Nodes);
        await flock.StartAndSealAsync();

        await ApplyAsync(flock, firstLine: First, otherLines: First);
        var pids = flock.Pids(First);
        Assert.Equal(Instances, pids.Count);

        await ApplyAsync(flock, firstLine: OneChanged, otherLines: First);
        await flock.WhenRunningAsync(OneChanged, 2);
        await flock.WhenRunningAsync(First, Instances - 2);
        Assert.Empty(flock.Pids(First).Except(pids));

        await ApplyAsync(flock, firstLine: AllChanged, otherLines: AllChanged);
        await flock.WhenRunningAsync(AllChanged, Instances);
        await flock.WhenRunningAsync(First, 0);
        await flock.WhenServingAsync(Instances);
    }

    private static async Task ApplyAsync(RunningFlock flock, string firstLine, string otherLines)
    {
        var lines = Enumerable.Range(1, Services).Select(number => Line(number, number == 1 ? firstLine : otherLines));
        var crux = flock.StartCrux("apply", flock.Write("many.khan", string.Concat(lines)), "--wait");
        Assert.True(await crux.WaitForExitAsync(Limit, TestContext.Current.CancellationToken) == 0, crux.Story);
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:T} {crux.LastLine}");
    }

    private static string Line(int number, string command) =>
        $"run many{number} x2 {{ exec \"{command.Replace(" ", "\" \"")}\" }}\n";
}
