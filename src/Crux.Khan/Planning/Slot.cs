namespace Crux.Khan.Planning;

/// <summary>One instance of a service on one node.</summary>
public readonly record struct Slot(string Service, int Index, NodeId Node);
