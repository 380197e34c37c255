namespace Crux.Scheduling.Load;

/// <summary>Smooths a series of samples. A large step passes at once, and noise does not.</summary>
internal static class Level
{
    /// <summary>A sample that differs by this share of the level, or of the target if that is more, is a step.</summary>
    private const double Step = 0.4;

    private const double Weight = 0.25;

    public static double Next(double level, double sample, double target) =>
        IsStep(level, sample, target) ? sample : level + (Weight * (sample - level));

    public static bool IsStep(double level, double sample, double target) =>
        Math.Abs(sample - level) > Step * Math.Max(level, target);
}
