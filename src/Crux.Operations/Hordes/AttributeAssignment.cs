namespace Crux.Operations.Hordes;

/// <summary>The attributes that nodes get or lose.</summary>
/// <param name="Clears">Whether all assigned attributes are removed.</param>
public sealed record AttributeAssignment(
    string[] Nodes,
    (string Key, string Value)[] Pairs,
    string[] Removed,
    bool Clears
);
