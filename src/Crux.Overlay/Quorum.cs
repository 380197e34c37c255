namespace Crux.Overlay;

/// <summary>The flock's voters or the keepers of group info, as they answer now.</summary>
/// <param name="Healthy">By node id, whether each of them answers and has caught up.</param>
/// <param name="Eligible">How many live nodes could be one of them.</param>
internal sealed record Quorum(string Name, IReadOnlyDictionary<string, bool> Healthy, int Eligible)
{
    /// <summary>The smallest set that keeps its majority without one member.</summary>
    public const int Redundant = 3;

    /// <summary>Whether the node may restart. Where too few nodes exist for any redundancy, it may if all others are healthy.</summary>
    public bool CanSpare(string id)
    {
        var others = Healthy.Count(it => it.Value && it.Key != id);
        return !Healthy.ContainsKey(id)
            || others > Healthy.Count / 2
            || (Math.Max(Healthy.Count, Eligible) < Redundant && others == Healthy.Count - 1);
    }
}
