namespace Crux.Khan.Model;

/// <summary>A <c>file</c> line.</summary>
/// <param name="Source">The path of its template.</param>
/// <param name="Mode">Its permission bits; null if the line has no <c>mode</c>.</param>
public sealed record FileLine(string Path, string Source, int? Mode);
