namespace Crux.Khan.Model;

/// <summary>One step of an <c>update</c> setting: how many instances run the new version after it.</summary>
/// <param name="Hold">How long its instances must serve before the next step; null if the step has no <c>for</c>.</param>
public sealed record UpdateStep(int Amount, bool IsPercent, bool IsCanary = false, TimeSpan? Hold = null)
{
    /// <summary>Whether only the operator ends this step.</summary>
    public bool NeedsPromotion => IsCanary && Hold is null;

    /// <summary>The amount in instances: rounded down, and at least one.</summary>
    public int SizeOf(int instances) => Math.Max(1, IsPercent ? instances * Amount / 100 : Amount);
}
