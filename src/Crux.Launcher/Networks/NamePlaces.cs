using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>Gives each name of <c>uses</c> its address, as a place in a range. It does no IO.</summary>
/// <remarks>
/// The place follows from the service's name, so all callers agree on it without asking, and may pass it to each other.
/// Only if two services of one caller get the same place, the later one takes the next that is free.
/// </remarks>
public static class NamePlaces
{
    /// <summary>Beyond this, an instance forgets the places of names that it no longer has.</summary>
    private const int MaxKnown = 1_022;

    /// <summary>The names of an instance's <c>uses</c>, each with its address.</summary>
    public static IEnumerable<(UseSpec Use, uint Address)> Of(InstanceSpec spec)
    {
        var first = RangeOf(spec).First;
        return spec
            .Uses.Where(use => use.Name.Length > 0)
            .Select((use, index) => (use, first + (use.Place > 0 ? use.Place : (uint)index + 1)));
    }

    /// <summary>Gives a new instance its address, and its names their places.</summary>
    public static void Assign(InstanceSpec spec, uint address)
    {
        spec.Address = Ipv4.Format(address);
        Place(spec, [.. spec.Uses.Where(use => use.Name.Length > 0)], new Dictionary<string, uint>());
    }

    /// <summary>Replaces the names in the spec of a running instance with those of <paramref name="next"/>.</summary>
    /// <remarks>Programs cache addresses. So a name keeps its place, and that of a removed one is given away only when too many are known.</remarks>
    /// <param name="known">The places that the instance has had, by <see cref="KeyOf"/>. It gets the new ones.</param>
    public static void Replace(InstanceSpec spec, InstanceSpec next, IDictionary<string, uint> known)
    {
        foreach (var (use, address) in Of(spec))
            known[KeyOf(spec, use)] = address - RangeOf(spec).First;
        var names = Of(next).Select(it => it.Use.Clone()).ToList();
        Place(spec, names, known);
        var addresses = spec.Uses.Where(use => use.Name.Length == 0).ToList();
        spec.Uses.Clear();
        spec.Uses.AddRange(addresses.Concat(names));
    }

    private static InstanceRange RangeOf(InstanceSpec spec) =>
        ProxiedNames.ApplyTo(spec) ? ProxiedNames.Names : InstanceRange.Names;

    /// <summary>The names of one service share an address. Proxied ones don't.</summary>
    private static string KeyOf(InstanceSpec spec, UseSpec use) =>
        ProxiedNames.ApplyTo(spec) ? use.Name : HordeNames.Qualify(HordeNames.HordeOf(spec.Instance), use.Service);

    private static void Place(InstanceSpec spec, List<UseSpec> names, IDictionary<string, uint> known)
    {
        var keys = names.Select(use => KeyOf(spec, use)).ToHashSet();
        var added = keys.Except(known.Keys).Order(StringComparer.Ordinal).ToList();
        foreach (var key in known.Keys.Except(keys).Take(known.Count + added.Count - MaxKnown).ToList())
            known.Remove(key);
        var taken = known.Values.ToHashSet();
        var last = RangeOf(spec).Size - 2;
        foreach (var key in added)
        {
            var place = 1 + (BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(key))) % last);
            while (!taken.Add(place))
                place = 1 + (place % last);
            known[key] = place;
        }
        foreach (var use in names)
            use.Place = known[KeyOf(spec, use)];
    }
}
