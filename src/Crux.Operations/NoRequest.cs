namespace Crux.Operations;

/// <summary>The request of an operation without parameters.</summary>
public readonly struct NoRequest;
