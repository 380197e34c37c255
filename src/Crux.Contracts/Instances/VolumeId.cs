using System.Globalization;

namespace Crux.Contracts.Instances;

/// <summary>Names a volume in the flock, as in <c>db3.0.data</c>.</summary>
public readonly record struct VolumeId(string Service, int Index, string Name)
{
    /// <summary>The folder that holds it, as in <c>db3.0</c>. Its volumes have one uid, and move and have snapshots together.</summary>
    public string Owner => $"{Service}.{Index}";

    /// <summary>Reads an id. Its parts are safe as file names.</summary>
    public static bool TryParse(string text, out VolumeId id)
    {
        id =
            text.Split('.') is [.. var service, var number, var name]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                ? new(string.Join('.', service), index, name)
                : default;
        return NameRules.Holds(id.Service) && NameRules.Holds(id.Name) && id.ToString() == text;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Owner}.{Name}";

    /// <summary>The default value if the two make no id.</summary>
    public static VolumeId In(string owner, string name) =>
        TryParse($"{owner}.{name}", out var id) && id.Name == name ? id : default;

    public static VolumeId Of(InstanceSpec spec, VolumeSpec volume) =>
        new(InstanceName.Parse(spec.Instance).Api, spec.Index, volume.Name);
}
