using Crux.Intent.Lists;
using Crux.Node.Systems;

namespace Crux.Placement;

/// <summary>Connects the checks of signatures to a running node.</summary>
public static class NodeSignatures
{
    extension(Signatures)
    {
        /// <summary>Checks against the operators that the node knows at the time of each check.</summary>
        public static Signatures Of(NodeContext node) =>
            new(node.Facts.FlockId, node.Operators.RoleOf) { Self = node.Facts.Id };
    }
}
