namespace Crux.Placement.Muster.Programs;

/// <summary>An artifact has no clear program, or one that could not start. The message names the fix.</summary>
public sealed class EntryPointException(string message) : Exception(message);
