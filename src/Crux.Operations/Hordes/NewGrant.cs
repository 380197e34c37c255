namespace Crux.Operations.Hordes;

/// <summary>A role that an operator gets in a horde.</summary>
/// <param name="PublicKeyPath">Null to keep a known key, or to make one.</param>
public sealed record NewGrant(GrantHolder Holder, string Role, string? PublicKeyPath);
