namespace Crux.Listening;

/// <summary>A token bucket. It starts full, and grows at a steady rate up to its size. It reads no clock, and has no lock.</summary>
/// <param name="start">Any time; all later ones are on the same clock.</param>
public sealed class Allowance(double size, double perSecond, TimeSpan start)
{
    private double _lacking;
    private TimeSpan _countedAt = start;

    /// <summary>The tokens that are left; negative for a debt.</summary>
    public double At(TimeSpan now)
    {
        if (now > _countedAt)
        {
            _lacking = Math.Max(0, _lacking - ((now - _countedAt).TotalSeconds * perSecond));
            _countedAt = now;
        }
        return size - _lacking;
    }

    /// <summary>Takes tokens, or gives them back if the count is negative. Returns what is left.</summary>
    /// <param name="least">No more is taken than leaves this.</param>
    public double Take(double count, TimeSpan now, double least = double.NegativeInfinity)
    {
        var left = Math.Clamp(At(now) - count, least, size);
        _lacking = size - left;
        return left;
    }
}
