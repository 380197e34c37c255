using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>What one instance holds on its node.</summary>
public readonly record struct Reservation(NodeId Node, ProgramSettings Program)
{
    /// <summary>The instance's index, which its sidecars have too.</summary>
    public int Index { get; init; }
}
