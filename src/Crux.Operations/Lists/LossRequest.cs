namespace Crux.Operations.Lists;

/// <summary>Supposes that the nodes with this value of an attribute are lost, or drained.</summary>
public sealed record LossRequest(string Attribute, string Value, bool Drains = false, bool MovesVolumes = false);
