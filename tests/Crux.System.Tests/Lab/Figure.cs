using System.Globalization;
using Crux.Bench;

namespace Crux.System.Tests.Lab;

/// <summary>
/// Compares a measured time with a target and writes both to the test's output. The benches judge the target. A test fails at three times
/// the target, and only in <c>./test --long</c> on a machine that was idle when the test began: a busy machine can make anything slow.
/// </summary>
internal sealed class Figure
{
    private const double IdleEnough = 0.5;
    private const double Broken = 3;
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromMilliseconds(300);

    private readonly bool _isJudged;

    private Figure(bool isJudged) => _isJudged = isJudged;

    /// <summary>Checks how busy the machine is; call it before the test starts anything.</summary>
    public static async Task<Figure> BeginAsync(CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable("CRUX_TEST_LONG") != "1")
            return new Figure(isJudged: false);
        using var timer = new PeriodicTimer(SamplePeriod);
        var before = ProcessorTimes.Now;
        await timer.WaitForNextTickAsync(cancellationToken);
        return new Figure(ProcessorTimes.Now.BusySince(before) <= IdleEnough);
    }

    /// <summary>Records <paramref name="measured"/>, and asserts on it if this run judges times.</summary>
    /// <param name="what">What was measured.</param>
    /// <param name="measured">How long it took.</param>
    /// <param name="promised">The target.</param>
    public void Holds(string what, TimeSpan measured, TimeSpan promised)
    {
        var allowed = promised * Broken;
        Note(string.Create(CultureInfo.InvariantCulture, $"{what}: {measured.TotalSeconds:0.00} s of {promised.TotalSeconds:0.##} s{(_isJudged ? "" : " (not judged)")}"));
        Assert.True(!_isJudged || measured <= allowed, $"{what} took {measured.TotalSeconds:0.00} s; at most {allowed.TotalSeconds:0.##} s.");
    }

    /// <summary>Puts a line into the test's output.</summary>
    public static void Note(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
