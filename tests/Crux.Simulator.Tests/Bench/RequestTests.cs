using Crux.Bench.Flock;

namespace Crux.Simulator.Tests.Bench;

/// <summary>The command line of bench/flock.</summary>
public sealed class RequestTests
{
    [Fact]
    public void Ten_seeds_run_on_all_cores_by_default() => Assert.Equal(new Request("cold-1k", new(1, 10), Environment.ProcessorCount), Read("cold-1k").Asked);

    [Fact]
    public void Options_with_a_value_are_read() => Assert.Equal(new Request("steady", new(4, 9), 3), Read("steady --parallel 3 --seeds 4..9").Asked);

    [Fact]
    public void Help_is_no_error_and_runs_nothing()
    {
        var (asked, exitCode, output, error) = Read("cold-1k --help");
        Assert.Equal((null, 0, ""), (asked, exitCode, error));
        Assert.Contains("--seeds <A..B>", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cold-1k --parallel 0", "from 1 to 256")]
    [InlineData("cold-1k --seeds 9..4", "such as 1..30")]
    [InlineData("cold-1k --seeds", "--seeds")]
    [InlineData("cold-1k --fast", "--fast")]
    [InlineData("cold", "a scenario named 'cold'")]
    public void What_cannot_be_followed_is_named_and_runs_nothing(string line, string said)
    {
        var (asked, exitCode, output, error) = Read(line);
        Assert.Equal((null, Request.BadUsage, ""), (asked, exitCode, output));
        Assert.Contains(said, error, StringComparison.Ordinal);
    }

    private static (Request? Asked, int ExitCode, string Output, string Error) Read(string line)
    {
        using StringWriter output = new(), error = new();
        var asked = Request.Read(line.Split(' '), output, error, out var exitCode);
        return (asked, exitCode, output.ToString(), error.ToString());
    }
}
