namespace Crux.Operations.Monitoring;

/// <summary>Whose use of resources is wanted.</summary>
/// <param name="ByMemory">Whether the busiest are those with the most memory, instead of CPU.</param>
/// <param name="OfNodes">Whether the limit counts machines, instead of instances.</param>
public sealed record UsageQuery(SurveyScope Scope, bool ByMemory, bool OfNodes)
{
    /// <exception cref="Failure">The values don't go together.</exception>
    public UsageQuery Check() =>
        OfNodes && Scope.Service.Length > 0
            ? throw new Failure(ExitCode.Usage, "--nodes takes no service. Choose nodes with --on.")
            : this;
}
