namespace Crux.Picket.Launching;

/// <summary>A program with its arguments and its whole environment.</summary>
/// <param name="Assembly">The .NET assembly that the program will load; null if there is none.</param>
internal sealed record Invocation(IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Environment, string? Assembly = null);
