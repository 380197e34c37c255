namespace Crux.Compose;

/// <summary>Where something is written.</summary>
/// <param name="File">An absolute path.</param>
/// <param name="Line">From 1.</param>
public readonly record struct Place(string File, int Line);
