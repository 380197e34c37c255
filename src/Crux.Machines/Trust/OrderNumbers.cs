namespace Crux.Machines.Trust;

/// <summary>Which sequence an operator gives an order. Of two that contradict each other, the one with the higher counts.</summary>
/// <remarks>ADR 0056.</remarks>
public static class OrderNumbers
{
    /// <summary>
    /// So many changes a part that is cut off has to make to catch up with one of the flock, where the clock is behind the numbers. As milliseconds it is
    /// less than a command takes, so the numbers do not run away from the clock.
    /// </summary>
    public const ulong Lead = 256;

    /// <summary>By the wall clock: two operators on two machines need no agreement.</summary>
    /// <param name="highest">The highest sequence that the node knows.</param>
    /// <param name="unixMs">The operator's clock; it may be wrong.</param>
    public static ulong Next(ulong highest, long unixMs) => Math.Max(highest + 1, (ulong)Math.Max(unixMs, 0));

    /// <summary>For an order that names all rules or all operators, and so undoes every change that it does not know of.</summary>
    /// <param name="next">What <see cref="Next"/> gives.</param>
    /// <param name="replaced">The sequence of the order whose place it takes; 0 where there is none.</param>
    /// <param name="isCutOff">The node may not know what the flock was told: then the order holds there, and yields to any change of the others.</param>
    public static ulong Replacing(ulong next, ulong replaced, bool isCutOff) => isCutOff ? replaced + 1 : Math.Max(next, replaced + Lead);
}
