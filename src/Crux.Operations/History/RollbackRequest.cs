using Crux.Operations.Lists;

namespace Crux.Operations.History;

/// <summary>Which list goes back to which revision.</summary>
/// <param name="To">Null for the one before the last change.</param>
public sealed record RollbackRequest(string List, long? To, bool KeepsSecrets, bool IsDryRun, ApplyTerms Terms)
{
    /// <summary>Shows the plan to a person, before it is applied.</summary>
    public Action<ListPlan>? Show { get; init; }
}
