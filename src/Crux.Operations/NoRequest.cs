namespace Crux.Cli;

/// <summary>The request of an operation without parameters.</summary>
internal readonly struct NoRequest;
