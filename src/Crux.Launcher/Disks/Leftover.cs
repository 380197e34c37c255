namespace Crux.Launcher.Disks;

/// <summary>Something that has ended and still takes space.</summary>
/// <param name="Name">The path of a program, or the id of an instance.</param>
internal sealed record Leftover(LeftoverKind Kind, string Name, long Bytes);
