using System.Collections.ObjectModel;

namespace Crux.Node.Systems;

/// <summary>The systems of a node that have been made so far. Only the code that makes them sees it: a system gets others through its constructor.</summary>
public sealed class SystemList : Collection<INodeSystem>
{
    /// <summary>Null if there is none.</summary>
    public T? Find<T>() => Items.OfType<T>().FirstOrDefault();

    /// <exception cref="InvalidOperationException">There is none.</exception>
    public T Get<T>() =>
        Find<T>()
        ?? throw new InvalidOperationException($"No {typeof(T).Name} comes earlier in this node's list of systems.");
}
