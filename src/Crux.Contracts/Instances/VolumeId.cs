using System.Globalization;

namespace Crux.Contracts.Instances;

/// <summary>Names a volume in the flock, as in <c>db3.0.data</c>.</summary>
public readonly record struct VolumeId(string Service, int Index, string Name)
{
    /// <summary>The instance that it belongs to, as in <c>db3.0</c>.</summary>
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

    public static VolumeId Of(InstanceSpec spec, VolumeSpec volume) =>
        new(InstanceName.Parse(spec.Instance).Api, spec.Index, volume.Name);
}
