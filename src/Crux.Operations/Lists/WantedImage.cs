using Crux.Khan.Model;
using Crux.Operations.Registries;

namespace Crux.Operations.Lists;

/// <summary>The image that a statement asks for.</summary>
/// <param name="Name">As its <c>image</c> line has it.</param>
/// <param name="Arch">The processor that its <c>where</c> names; null for that of this machine.</param>
public sealed record WantedImage(string Name, string? Arch)
{
    public bool IsPath => Name[0] is '.' or '/';

    /// <summary>Null for a path, and for a name that is malformed.</summary>
    public ImageReference? Reference => ImageReference.Read(Name);

    /// <summary>Null if the service has no <c>image</c> line with a name.</summary>
    public static WantedImage? Of(Service service)
    {
        var arch = service
            .Where.OfType<NodeSet.Comparison>()
            .FirstOrDefault(it => it is { Key: "arch", Operator: "==", ManifestKey: null });
        return service.Program.Image is { Length: > 0 } name ? new(name, arch?.Values[0]) : null;
    }
}
