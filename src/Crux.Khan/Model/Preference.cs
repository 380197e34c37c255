namespace Crux.Khan.Model;

/// <summary>One item of <c>prefer</c>: either a set or a service to be near.</summary>
/// <param name="Near">Its nodes get the whole weight, and the other nodes of their racks half of it.</param>
/// <param name="Weight">From -100 to 100.</param>
public sealed record Preference(NodeSet? Set, string? Near, int Weight);
