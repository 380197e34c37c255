using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>Gives each name of <c>uses</c> its place in <see cref="NetworkLayout.NameRange"/>. It does no IO.</summary>
internal static class NamePlaces
{
    public const int Last = 1_022;

    public static IEnumerable<(UseSpec Use, uint Place)> Of(InstanceSpec spec) =>
        spec
            .Uses.Where(use => use.Name.Length > 0)
            .Select((use, index) => (use, use.Place > 0 ? use.Place : (uint)index + 1));

    /// <summary>Replaces the names in the spec of a running instance with those of <paramref name="next"/>.</summary>
    /// <remarks>Programs cache addresses. So a name keeps its place, and that of a removed one is given away only when no other is left.</remarks>
    /// <param name="known">The places of the names that the instance has had. It gets the new ones.</param>
    public static void Replace(InstanceSpec spec, InstanceSpec next, IDictionary<string, uint> known)
    {
        foreach (var (use, place) in Of(spec))
            known[use.Name] = place;
        var names = Of(next).Select(it => it.Use.Clone()).ToList();
        var unused = new Queue<uint>(Enumerable.Range(1, Last).Select(place => (uint)place).Except(known.Values));
        var removed = new Queue<string>(known.Keys.Except(names.Select(use => use.Name)));
        foreach (var use in names)
        {
            if (
                !known.TryGetValue(use.Name, out var place)
                && !unused.TryDequeue(out place)
                && removed.TryDequeue(out var old)
            )
                known.Remove(old, out place);
            use.Place = known[use.Name] = place;
        }
        var addresses = spec.Uses.Where(use => use.Name.Length == 0).ToList();
        spec.Uses.Clear();
        spec.Uses.AddRange(addresses.Concat(names));
    }
}
