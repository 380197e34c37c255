using System.Collections.Immutable;

namespace Crux.Scheduling.Nodes;

/// <summary>An ordered set of values for each name. Immutable.</summary>
internal sealed class NameIndex<T>
{
    private readonly ImmutableSortedDictionary<string, ImmutableSortedSet<T>> _sets;

    public NameIndex()
        : this(ImmutableSortedDictionary.Create<string, ImmutableSortedSet<T>>(StringComparer.Ordinal)) { }

    private NameIndex(ImmutableSortedDictionary<string, ImmutableSortedSet<T>> sets) => _sets = sets;

    /// <summary>The names that have a value.</summary>
    public IEnumerable<string> Names => _sets.Keys;

    public ImmutableSortedSet<T> this[string name] => _sets.GetValueOrDefault(name, []);

    public NameIndex<T> Add(string name, T value) => new(_sets.SetItem(name, this[name].Add(value)));

    public NameIndex<T> Remove(string name, T value) =>
        new(this[name].Remove(value) is { IsEmpty: false } rest ? _sets.SetItem(name, rest) : _sets.Remove(name));
}
