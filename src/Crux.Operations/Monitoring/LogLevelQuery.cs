namespace Crux.Operations.Monitoring;

/// <summary>Whose log levels are listed, and which one is set before.</summary>
/// <param name="Setting">Null to list only.</param>
/// <param name="Service">Null for the daemons.</param>
/// <param name="Nodes">A set of nodes, or null.</param>
public sealed record LogLevelQuery(Protos.SetLogLevelRequest? Setting, string? Service, string? Nodes)
{
    public bool IsOfGroup => (Service ?? Nodes) is not null;
}
