using System.Globalization;
using Crux.Bench;

namespace Crux.System.Tests.Lab;

/// <summary>
/// A figure that the project promises. The benches judge the promise; a test breaks at three times that, where something has gone wrong and not
/// just slowly, and at six times where somebody else was using more than half of the machine when it began. Its output has what was measured.
/// </summary>
internal sealed class Figure
{
    private const double IdleEnough = 0.5;
    private const double Broken = 3;
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromMilliseconds(300);

    private readonly double _busy;

    private Figure(double busy) => _busy = busy;

    /// <summary>Looks at how busy the machine is; call it before the test starts anything.</summary>
    public static async Task<Figure> BeginAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(SamplePeriod);
        var before = ProcessorTimes.Now;
        await timer.WaitForNextTickAsync(cancellationToken);
        return new Figure(ProcessorTimes.Now.BusySince(before));
    }

    /// <summary>Asserts that <paramref name="measured"/> is within <paramref name="promised"/>.</summary>
    /// <param name="what">What was measured.</param>
    /// <param name="measured">How long it took.</param>
    /// <param name="promised">How long it may take.</param>
    public void Holds(string what, TimeSpan measured, TimeSpan promised)
    {
        var allowed = promised * Broken * (_busy > IdleEnough ? 2 : 1);
        Note(string.Create(CultureInfo.InvariantCulture, $"{what}: {measured.TotalSeconds:0.00} s of {promised.TotalSeconds:0.##} s (machine {_busy:P0} busy before)"));
        Assert.True(measured <= allowed, $"{what} took {measured.TotalSeconds:0.00} s; at most {allowed.TotalSeconds:0.##} s.");
    }

    /// <summary>Puts a line into the test's output.</summary>
    public static void Note(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);
}
