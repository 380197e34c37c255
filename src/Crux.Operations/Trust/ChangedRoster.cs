using Crux.Machines.Flock.Authority;

namespace Crux.Operations.Trust;

/// <summary>A change of the operators, and who they are after it.</summary>
/// <param name="Spread">Who has the order, as the end of a sentence.</param>
public sealed record ChangedRoster(OperatorChangeJson Change, OperatorRoster After, string Spread);
