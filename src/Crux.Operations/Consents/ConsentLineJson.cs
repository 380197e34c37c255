namespace Crux.Operations.Consents;

/// <summary>A line that a node's consent file lacks.</summary>
/// <param name="Services">Those that need it.</param>
/// <param name="Allows">What any container on the node can then do.</param>
public sealed record ConsentLineJson(string Line, IReadOnlyList<string> Services, string Allows);
