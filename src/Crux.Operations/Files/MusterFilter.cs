namespace Crux.Operations.Files;

/// <summary>Which published programs to list.</summary>
public sealed record MusterFilter(string? Api = null, InstanceName? Instance = null)
{
    public bool IsSet => Api is not null || Instance is not null;
}
