using System.Collections.Immutable;

namespace Crux.Intent;

/// <summary>
/// Immutable maps in a fixed order. Setting a new object always changes the map, so a reference tells whether anything was written.
/// </summary>
public static class Maps
{
    public static ImmutableSortedDictionary<string, T> ByName<T>()
        where T : class =>
        ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance);

    public static ImmutableSortedDictionary<NodeId, T> ByNode<T>()
        where T : class =>
        ImmutableSortedDictionary.Create<NodeId, T>(Comparer<NodeId>.Default, ReferenceEqualityComparer.Instance);
}
