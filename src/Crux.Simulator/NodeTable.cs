namespace Crux.Simulator;

/// <summary>Something of every node, side by side: whoever looks it up, or at all of it, need not fetch the memory of the nodes.</summary>
internal sealed class NodeTable<T>
    where T : struct
{
    private T[] _rows = new T[64];
    private int _count;

    public ref T this[int node] => ref _rows[node];

    /// <summary>One more node. Not while any runs.</summary>
    public void Add(in T row)
    {
        if (_count == _rows.Length)
            Array.Resize(ref _rows, 2 * _count);
        _rows[_count++] = row;
    }
}
