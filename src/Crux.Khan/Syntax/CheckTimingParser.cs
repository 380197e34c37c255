using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the end of a <c>check</c> line: <c>every</c>, <c>timeout</c>, <c>failures</c> and <c>start</c>, in this order.</summary>
internal sealed class CheckTimingParser(TokenReader tokens)
{
    private const int MaxFailures = 1_000;
    private const string Example = "check tcp on sql every 5s timeout 3s failures 5 start 10m";

    public static readonly string[] Words = ["every", "timeout", "failures", "start"];

    private readonly ValueParser _values = new(tokens);

    public CheckTiming Read() =>
        new(
            Time("every", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1), "from 100ms to 1h"),
            Time("timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), "from 1s to 1h"),
            tokens.TryTake("failures") ? _values.Whole(1, MaxFailures, "a number of failures", Example) : 0,
            Time("start", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), "from 1s to 1d")
        );

    private TimeSpan Time(string word, TimeSpan min, TimeSpan max, string range) =>
        tokens.TryTake(word) ? _values.Duration(min, max, range) : default;
}
