using System.Globalization;

namespace Crux.System.Tests.Application;

/// <summary>One request of load.py. Its times are seconds of the wall clock.</summary>
/// <param name="Result">The order's number, or why it failed.</param>
internal sealed record Order(double Start, double End, string Result)
{
    public bool HasFailed => !Result.All(char.IsAsciiDigit) || Result.Length == 0;

    public static double Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1_000.0;

    /// <summary>The last line may be incomplete, and is left out.</summary>
    public static List<Order> ReadAll(string output) =>
        [
            .. output
                .Split('\n')
                .SkipLast(1)
                .Select(line => line.Split(' ', 3))
                .Select(words => new Order(
                    double.Parse(words[0], CultureInfo.InvariantCulture),
                    double.Parse(words[1], CultureInfo.InvariantCulture),
                    words[2]
                )),
        ];
}
