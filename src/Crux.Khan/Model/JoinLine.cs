namespace Crux.Khan.Model;

/// <summary>A <c>join</c> line.</summary>
/// <param name="Network">A name that counts only within the list.</param>
/// <param name="Names">The host names by which the network's members reach the service, in lower case.</param>
public sealed record JoinLine(string Network, IReadOnlyList<string> Names);
