namespace Crux.Machines.Flock.Events;

/// <summary>Two members say the same name.</summary>
public sealed record NameTaken(string Name, NodeId Holder, NodeId Renamed, string NewName) : FlockEvent
{
    private const int SuffixLength = 9;

    /// <summary>What a node is listed as whose name another has.</summary>
    public static string Suffixed(string name, NodeId id) => $"{StemOf(name)}-{id.Brief}";

    /// <summary>The part of a name that <see cref="Suffixed"/> keeps.</summary>
    public static string StemOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name[..Math.Min(name.Length, NameRules.MaxLength - SuffixLength)];
    }

    /// <summary>The same, from what a node is listed as; null if that has no suffix.</summary>
    public static string? StemOf(string listed, NodeId id)
    {
        ArgumentNullException.ThrowIfNull(listed);
        return listed.EndsWith($"-{id.Brief}", StringComparison.Ordinal) ? listed[..^SuffixLength] : null;
    }

    /// <inheritdoc/>
    public override string Text => $"Two nodes are called {Name}: {Renamed.Brief} is listed as {NewName}, {Holder.Brief} keeps the name. Give one of them another name.";
}
