namespace Crux.Operations.Overlay;

/// <summary>One node in an update of fulcrum.</summary>
public sealed record FulcrumNodeJson(string Id, string Name, string Version, string State, string Reason);
