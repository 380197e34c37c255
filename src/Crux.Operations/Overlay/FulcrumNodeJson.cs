namespace Crux.Cli.Overlay;

/// <summary>One node in an update of fulcrum.</summary>
internal sealed record FulcrumNodeJson(string Id, string Name, string Version, string State, string Reason);
