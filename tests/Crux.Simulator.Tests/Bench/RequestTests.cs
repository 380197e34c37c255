using Crux.Bench.Flock;

namespace Crux.Simulator.Tests.Bench;

/// <summary>The command line of the flock's bench.</summary>
public sealed class RequestTests
{
    [Fact]
    public void Without_a_word_everything_runs_for_half_an_hour() => Assert.Equal(
        new Request(TimeSpan.FromMinutes(30), Environment.ProcessorCount, "", SeedRange.All, Lists: false, Carries: false, Rechecks: false, StartsOver: false, "bench/results", 1_000, WithSweeps: true),
        Read("").Asked);

    [Fact]
    public void Options_with_a_value_are_read() => Assert.Equal(
        Read("").Asked! with { Budget = TimeSpan.FromSeconds(90), Parallel = 3, Only = "cold-1k", Seeds = new(4, 9), Folder = "there", SweepNodes = 50 },
        Read("--budget 1.5 --parallel 3 --only cold-1k --seeds 4..9 --out there --sweep-nodes 50").Asked);

    [Fact]
    public void Each_switch_does_one_thing()
    {
        var plain = Read("").Asked!;
        Assert.Equal(plain with { Lists = true }, Read("--list").Asked);
        Assert.Equal(plain with { Carries = true }, Read("--carry").Asked);
        Assert.Equal(plain with { Rechecks = true }, Read("--recheck").Asked);
        Assert.Equal(plain with { StartsOver = true }, Read("--start-over").Asked);
        Assert.Equal(plain with { WithSweeps = false }, Read("--no-sweeps").Asked);
    }

    [Fact]
    public void Help_is_no_error_and_runs_nothing()
    {
        var (asked, exitCode, output, error) = Read("--start-over --help");
        Assert.Equal((null, 0, ""), (asked, exitCode, error));
        Assert.Contains("--seeds <A..B>", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--budget 0", "--budget takes minutes")]
    [InlineData("--budget NaN", "not 'NaN'")]
    [InlineData("--parallel 0", "from 1 to 256")]
    [InlineData("--sweep-nodes many", "--sweep-nodes takes a whole number")]
    [InlineData("--seeds 9..4", "such as 1..30")]
    [InlineData("--seeds", "--seeds")]
    [InlineData("--only '' --start-over", "--only takes a name")]
    [InlineData("--out ''", "--out takes a name")]
    [InlineData("--recheck --start-over", "give it without")]
    [InlineData("--carry --recheck", "give it without")]
    [InlineData("--fast", "--fast")]
    public void What_cannot_be_followed_is_named_and_runs_nothing(string line, string said)
    {
        var (asked, exitCode, output, error) = Read(line);
        Assert.Equal((null, Request.BadUsage, ""), (asked, exitCode, output));
        Assert.Contains(said, error, StringComparison.Ordinal);
    }

    private static (Request? Asked, int ExitCode, string Output, string Error) Read(string line)
    {
        using StringWriter output = new(), error = new();
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word.Trim('\''));
        var asked = Request.Read([.. words], output, error, out var exitCode);
        return (asked, exitCode, output.ToString(), error.ToString());
    }
}
