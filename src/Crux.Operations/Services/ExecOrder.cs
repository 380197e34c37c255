namespace Crux.Operations.Services;

/// <summary>A command to run inside an instance.</summary>
/// <param name="Instance">One instance, or a service for its first.</param>
public sealed record ExecOrder(string Instance, IReadOnlyList<string> Command)
{
    /// <summary>Empty for any.</summary>
    public string Node { get; init; } = "";

    /// <summary>The instance's id, which tells it from its replacement; empty for any.</summary>
    public string Id { get; init; } = "";

    /// <summary>Whether the command gets the caller's input.</summary>
    public bool HasInput { get; init; }

    public bool HasTerminal { get; init; }

    /// <summary>"USER" or "USER:GROUP"; empty for the instance's.</summary>
    public string User { get; init; } = "";

    /// <summary>Whether it runs in a new instance, which ends with it.</summary>
    public bool IsFresh { get; init; }

    /// <summary>With <see cref="IsFresh"/>: the command does not follow the container's entry point.</summary>
    public bool SkipsEntrypoint { get; init; }
}
