using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>A program to publish and keep running.</summary>
public sealed record RunProgramRequest(string Path, InstanceName Instance, WaitChoice Wait)
{
    public int Count { get; init; } = 1;

    /// <summary>Each is <c>NAME</c> or <c>NAME=NUMBER</c>.</summary>
    public string[] Ports { get; init; } = [];

    public string[] Arguments { get; init; } = [];

    /// <summary>The program inside <see cref="Path"/>, if there are several.</summary>
    public string? Exec { get; init; }

    /// <summary>For a plugin, its method.</summary>
    public string? Function { get; init; }
}
