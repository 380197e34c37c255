using Crux.Operations;

namespace Crux.Cli.Tests;

/// <summary>A member can't take the next keys. Doctor and status of the others said that all was well.</summary>
public sealed class HeldUpKeysTests
{
    [Fact]
    public async Task The_doctor_names_whom_a_rotation_waits_for_and_the_status_says_that_one_is_under_way()
    {
        await using var node = await StartAsync();
        var run = await DoctorAsync(node);
        Assert.Equal(ExitCode.No, run.Code);
        Assert.Contains("Generation 4 of the keys waits for node2 and 6 more.", run.Out, StringComparison.Ordinal);
        Assert.Contains("--exclude node2", run.Out, StringComparison.Ordinal);
        Assert.Contains("epoch 171; 4 is coming", (await node.RunAsync("status")).Out, StringComparison.Ordinal);
        Assert.Equal(4, (await node.RunAsync("status", "--json")).Json.GetProperty("keys").GetProperty("next").GetInt32());
    }

    [Fact]
    public async Task A_rotation_that_goes_on_is_no_trouble()
    {
        await using var node = await StartAsync();
        node.Keys.OnRead = () => node.Keys.Now = node.Keys.Now with { Holding = node.Keys.Now.Holding + 1 };
        Assert.Equal(ExitCode.Ok, (await DoctorAsync(node)).Code);
    }

    private static Task<StaticNode> StartAsync() => StaticNode.StartAsync(it =>
    {
        it.Desk.Standing = Services.Operator.FlockStanding.None with { Ranges = StaticDesk.Crowded.Ranges };
        it.Keys.Now = it.Keys.Now with { Next = 4, Holding = 2, Needed = 9, Missing = [StaticNode.At(2)] };
    });

    // The doctor waits between its looks, by the node's clock.
    private static async Task<Transcript> DoctorAsync(StaticNode node)
    {
        var run = node.RunAsync("doctor");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!run.IsCompleted && await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken))
            node.Time.Advance(TimeSpan.FromSeconds(1));
        return await run;
    }
}
