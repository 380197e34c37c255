namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Whether far more beats of one member are lost than of all. Its losses make its observers patient, as a lossy network would, and they
/// doubt it too seldom to try it for that.
/// </summary>
/// <remarks>A CUSUM chart (Page, Biometrika 41, 1954).</remarks>
/// <param name="Evidence">The natural logarithm of how much better <see cref="Sick"/> explains its last beats than the usual loss does.</param>
internal readonly record struct Dropouts(float Evidence)
{
    /// <summary>The loss that is looked for.</summary>
    public const double Sick = 0.8;

    /// <summary>Loss that strikes all alike hardly ever comes so far; and where it does, that costs a trial.</summary>
    public const double Enough = 16;

    /// <summary>No gap weighs more than this: one outage is no sickness.</summary>
    public const double MostAtOnce = 12;

    public bool AreMany => Evidence >= Enough;

    /// <summary>A beat came after so many that did not, where the part <paramref name="usual"/> of all is lost, which is more than 0.</summary>
    public Dropouts After(int lost, double usual)
    {
        if ((lost <= 0 && Evidence == 0) || usual >= Sick)
            return default;
        // Who was tried for them and is still here is not tried again with every beat.
        var before = (AreMany ? Enough / 2 : Evidence) + Math.Log((1 - Sick) / (1 - usual));
        return new((float)(Math.Max(0, before) + Math.Clamp(lost * Math.Log(Sick / usual), 0, MostAtOnce)));
    }
}
