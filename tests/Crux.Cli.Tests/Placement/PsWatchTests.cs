using System.Text.Json;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Scheduling;
using Crux.System.Tests.Lab;
using Grpc.Core;

namespace Crux.Cli.Tests.Placement;

public sealed class PsWatchTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_prints_each_change_once_outlasts_a_node_that_fails_and_ends_with_0()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1);
        using var output = new LineWriter();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var terminal = new Terminal
        {
            Out = output,
            Error = TextWriter.Null,
            Variable = _ => null,
        };
        var watch = CruxCommand.RunAsync(
            ["ps", "--watch", "--json", "--socket", node.Socket, "--timeout", "60s"],
            terminal,
            stop.Token
        );

        await UntilAsync(() => node.Requests.Count >= 3);
        Assert.Single(output.Lines);
        node.AfterPart = _ => throw new RpcException(new Status(StatusCode.Unavailable, "it restarts"));
        await UntilAsync(() => output.Lines.Count == 2);
        node.State.Instances[0].State = InstanceStates.Backoff;
        node.AfterPart = _ => Task.CompletedTask;
        await UntilAsync(() => output.Lines.Count == 3);
        await stop.CancelAsync();

        Assert.Equal(ExitCode.Ok, await watch);
        var answers = output.Lines.Select(line => JsonElement.Parse(line)).ToList();
        Assert.Contains("it restarts", answers[1].GetProperty("error").GetProperty("message").GetString());
        Assert.Equal("backoff", answers[2].GetProperty("instances")[0].GetProperty("state").GetString());
    }

    private static Task<TimeSpan> UntilAsync(Func<bool> holds) =>
        Eventually.HoldsAsync(LiveRun.Patience, () => holds() ? null : "Not yet.", Cancel);
}
