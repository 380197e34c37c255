namespace Crux.Node.Systems;

/// <summary>One entry of the list of systems that a node starts.</summary>
/// <param name="Name">The step's name in <c>crux boot</c>.</param>
/// <param name="Create">Makes the system. It may get earlier entries with <see cref="NodeContext.Get"/>, and throw <see cref="NodeStartException"/>.</param>
public sealed record SystemEntry(string Name, Func<NodeContext, INodeSystem> Create);
