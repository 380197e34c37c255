using Crux.Operations;

namespace Crux.Cli.Tests.Placement;

/// <summary>What <c>exec</c>, <c>run --rm</c> and <c>cp</c> say before they ask a node.</summary>
public sealed class DailyUsageTests
{
    [Theory]
    [InlineData("exec --fresh db1", "the service's own is never the default")]
    [InlineData("run --rm db1", "the service's own is never the default")]
    [InlineData("--timeout 1s run -it --rm db1 --", "the service's own is never the default")]
    [InlineData("run db1 -- psql", "crux run --rm SERVICE -- COMMAND")]
    [InlineData("exec --entrypoint sh db1 -- true", "--entrypoint needs --fresh")]
    [InlineData("cp a ./b:c", "Write one of the two as SERVICE:PATH")]
    [InlineData("cp db1:/a web1:/b", "Both name an instance")]
    [InlineData("ps web1 --list shop", "but not both")]
    public async Task A_mistake_gets_the_right_form(string line, string advice)
    {
        var refused = await Transcript.OfAsync(line.Split(' '));

        Assert.Equal(ExitCode.Usage, refused.Code);
        Assert.Contains(advice, refused.Error);
    }
}
