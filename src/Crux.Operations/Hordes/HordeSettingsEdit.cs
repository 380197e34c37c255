namespace Crux.Operations.Hordes;

/// <summary>The settings of a horde that are to change. Null or empty leaves one as it is.</summary>
/// <param name="Cpu">Such as 16, 0.5 or 500m; 0 for no limit.</param>
/// <param name="Memory">Such as 64GiB; 0 for no limit.</param>
/// <param name="Disk">The same.</param>
/// <param name="Publishers">Operators' names, or only "any".</param>
/// <param name="Rules">By the mode that they get.</param>
public sealed record HordeSettingsEdit(
    string Horde,
    string? Nodes,
    bool? Exclusive,
    string? Cpu,
    string? Memory,
    string? Disk,
    uint? Instances,
    string[] Publishers,
    IReadOnlyDictionary<string, string[]> Rules
);
