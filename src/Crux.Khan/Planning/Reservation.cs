using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>What one instance holds on its node.</summary>
public readonly record struct Reservation(NodeId Node, ProgramSettings Program);
