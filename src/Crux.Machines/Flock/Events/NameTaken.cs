namespace Crux.Machines.Flock.Events;

/// <summary>Two members say the same name.</summary>
public sealed record NameTaken(string Name, NodeId Holder, NodeId Renamed, string NewName) : FlockEvent
{
    /// <summary>What a node is listed as whose name another has.</summary>
    public static string Suffixed(string name, NodeId id)
    {
        ArgumentNullException.ThrowIfNull(name);
        return $"{name[..Math.Min(name.Length, NameRules.MaxLength - 9)]}-{id.Brief}";
    }

    /// <inheritdoc/>
    public override string Text => $"Two nodes are called {Name}: {Renamed.Brief} is listed as {NewName}, {Holder.Brief} keeps the name. Give one of them another name.";
}
