namespace Crux.Operations.Services;

/// <summary>Reads a name that means a service, or one of its instances.</summary>
public static class InstanceChoice
{
    // 'web1_2.0' is a version, so only a name that has no version can carry an index.
    public static (string Service, int? Index) Split(string name) =>
        name.LastIndexOf('.') is > 0 and var dot
        && int.TryParse(name.AsSpan(dot + 1), out var index)
        && !InstanceName.TryParse(name[..dot], out _, out _)
            ? (name[..dot], index)
            : (name, null);
}
