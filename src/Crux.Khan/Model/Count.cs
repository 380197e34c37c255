namespace Crux.Khan.Model;

/// <summary>An expression for a number of instances.</summary>
public abstract record Count
{
    /// <summary>The sets whose size it reads.</summary>
    public virtual IEnumerable<NodeSet> Sets => [];

    /// <summary>Whether its value depends on the nodes.</summary>
    public bool CountsNodes =>
        this is Percent or Size || (this is Arithmetic sum && (sum.Left.CountsNodes || sum.Right.CountsNodes));

    /// <summary>A whole number.</summary>
    public sealed record Number(int Value) : Count;

    /// <summary>A percentage of the nodes that <c>where</c> allows, rounded up.</summary>
    public sealed record Percent(int Value) : Count;

    /// <summary><c>manifest.KEY</c>. <see cref="ManifestBinder"/> replaces it before planning.</summary>
    public sealed record Manifest(string Key) : Count;

    /// <summary><c>size(SET)</c>.</summary>
    public sealed record Size(NodeSet Set) : Count
    {
        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Sets => [Set];
    }

    /// <summary>One of <c>+ - * /</c>. Division rounds down, and by zero gives zero.</summary>
    public sealed record Arithmetic(Count Left, char Operator, Count Right) : Count
    {
        /// <inheritdoc/>
        public override IEnumerable<NodeSet> Sets => Left.Sets.Concat(Right.Sets);
    }
}
