using System.Text.Json;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Hordes;

public sealed class RepeatedAnswerTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    [Theory]
    [InlineData("health --watch", "warnings")]
    [InlineData("top --nodes --watch", "nodes")]
    [InlineData("events --follow", "kind")]
    public async Task Each_answer_is_a_line_of_json_and_Ctrl_C_ends_with_0(string line, string key)
    {
        using var output = new LineWriter();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var terminal = new Terminal
        {
            Out = output,
            Error = TextWriter.Null,
            Variable = _ => null,
        };
        var run = CruxCommand.RunAsync(
            [.. line.Split(' '), "--json", "--socket", flock.Flock[1].SocketPath],
            terminal,
            stop.Token
        );

        await Eventually.HoldsAsync(LiveRun.Patience, () => output.Lines.Count >= 2 ? null : "Not yet.", stop.Token);
        await stop.CancelAsync();

        Assert.Equal(ExitCode.Ok, await run);
        Assert.All(output.Lines, answer => Assert.True(JsonElement.Parse(answer).TryGetProperty(key, out _), answer));
    }
}
