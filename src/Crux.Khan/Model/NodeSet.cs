namespace Crux.Khan.Model;

/// <summary>An expression that selects nodes.</summary>
public abstract record NodeSet
{
    /// <summary>The expression as written, with standard spacing.</summary>
    public string Text { get; init; } = "";

    /// <summary>The sets that this one is made of.</summary>
    public virtual IEnumerable<NodeSet> Parts => [];

    /// <summary><c>all</c>.</summary>
    public sealed record All : NodeSet;

    /// <summary>Nodes that are chosen outside the list.</summary>
    public sealed record Chosen(Func<NodeId, bool> Contains) : NodeSet;

    /// <summary><c>label(KEY)</c>: the nodes that have the attribute.</summary>
    public sealed record Label(string Key) : NodeSet;

    /// <summary><c>nodes(SERVICE)</c>: the nodes on which a service is placed.</summary>
    public sealed record NodesOf(string Service) : NodeSet;

    /// <summary>An attribute compared with a value, or with several for <c>in</c>.</summary>
    public sealed record Comparison(string Key, string Operator, IReadOnlyList<string> Values) : NodeSet
    {
        /// <summary>If set, <see cref="ManifestBinder"/> takes the values from this key.</summary>
        public string? ManifestKey { get; init; }
    }

    /// <summary><c>not SET</c>.</summary>
    public sealed record Complement(NodeSet Inner) : NodeSet
    {
        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Parts => [Inner];
    }

    /// <summary><c>SET and SET</c>.</summary>
    public sealed record Intersection(IReadOnlyList<NodeSet> Sets) : NodeSet
    {
        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Parts => Sets;
    }

    /// <summary><c>SET or SET</c>.</summary>
    public sealed record Union(IReadOnlyList<NodeSet> Sets) : NodeSet
    {
        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Parts => Sets;
    }

    /// <summary>A set that <c>let</c> names.</summary>
    public sealed record Named(string Name) : NodeSet
    {
        /// <summary>Set when the whole list has been read, since a name may be used before its <c>let</c>.</summary>
        public NodeSet? Definition { get; internal set; }

        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Parts => Definition is null ? [] : [Definition];
    }
}
