namespace Crux.Node.Systems;

/// <summary>One entry of the list of systems that a node starts.</summary>
/// <param name="Name">The step's name in <c>crux boot</c>.</param>
/// <param name="Create">Makes the system. It gets the earlier ones, and may throw <see cref="NodeStartException"/>.</param>
public sealed record SystemEntry(string Name, Func<NodeContext, SystemList, INodeSystem> Create)
{
    /// <summary>For a system that needs no other.</summary>
    public SystemEntry(string name, Func<NodeContext, INodeSystem> create)
        : this(name, (node, _) => create(node)) { }
}
