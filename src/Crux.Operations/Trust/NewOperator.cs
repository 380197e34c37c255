using Crux.Machines.Flock.Authority;

namespace Crux.Operations.Trust;

/// <summary>An operator who is added, or gets another role.</summary>
/// <param name="PublicKeyPath">Null to keep a known key, or to make one.</param>
public sealed record NewOperator(string Name, OperatorRole Role, string? PublicKeyPath);
