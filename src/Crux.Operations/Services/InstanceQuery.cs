namespace Crux.Operations.Services;

/// <summary>Which instances to list.</summary>
/// <param name="Service">A service or one instance, or else a list; empty for all.</param>
/// <param name="Node">Empty for all.</param>
public sealed record InstanceQuery(string Service, string Node)
{
    /// <summary>Whether <see cref="Service"/> means a list, even if a service has that name.</summary>
    public bool IsList { get; init; }

    public bool IncludesStopped { get; init; }

    /// <summary>Whether a person wants each instance of a large flock, and not a summary.</summary>
    public bool ShowsEach { get; init; }

    public bool Watches { get; init; }

    public bool IsOfWholeFlock => Service.Length + Node.Length == 0;
}
