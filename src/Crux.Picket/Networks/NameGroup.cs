using Crux.Contracts.Instances;
using Crux.Launcher.Networks;

namespace Crux.Picket.Networks;

/// <summary>The instances of this node that have the same names. In a Compose project most do, so rules grow with it and not with its square.</summary>
internal sealed class NameGroup(string horde, List<(string Service, uint Address)> names)
{
    public string Horde => horde;

    /// <summary>Each service as the instances call it, with the address of its names.</summary>
    public List<(string Service, uint Address)> Names => names;

    public List<LocalInstance> Members { get; } = [];

    public static List<NameGroup> ListOf(IEnumerable<LocalInstance> instances)
    {
        var groups = new List<NameGroup>();
        foreach (var instance in instances.Where(it => it.IsCaller))
        {
            var horde = HordeNames.HordeOf(instance.Spec.Instance);
            var names = NamesOf(instance.Spec);
            var group = groups.Find(it => it.Horde == horde && it.Names.SequenceEqual(names));
            if (group is null)
                groups.Add(group = new(horde, names));
            group.Members.Add(instance);
        }
        return groups;
    }

    private static List<(string Service, uint Address)> NamesOf(InstanceSpec spec) =>
        [
            .. NamePlaces
                .Of(spec)
                .DistinctBy(it => it.Address)
                .OrderBy(it => it.Address)
                .Select(it => (it.Use.Service, it.Address)),
        ];
}
