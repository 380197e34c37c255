namespace Crux.Khan.Model;

/// <summary>A service that others can reach on one network of its list.</summary>
/// <param name="Service">Without its horde, as after <c>uses</c>.</param>
public sealed record NetworkMember(string Service, string Network, IReadOnlyList<string> Names);
