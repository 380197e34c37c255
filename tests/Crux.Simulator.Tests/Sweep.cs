namespace Crux.Simulator.Tests;

/// <summary>Sizes a sweep of seeds. <c>./test --long</c> runs all seeds, and <c>./test</c> runs the first few.</summary>
internal static class Sweep
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1";

    /// <summary>How many of <paramref name="all"/> seeds run now. A short run takes a quarter, and at least two.</summary>
    public static ulong Seeds(ulong all) => IsLong ? all : Math.Min(all, Math.Max(2, all / 4));
}
