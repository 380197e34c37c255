namespace Crux.Monitoring.Alerts.Rules;

/// <summary>All that is wrong at one moment.</summary>
/// <param name="IsComplete">False while proctor or the store can't be asked. A problem that is not seen may then still be there.</param>
public sealed record Observation(IReadOnlyList<Problem> Problems, bool IsComplete)
{
    /// <summary>Causes of causes count up to this depth, which also ends a cycle.</summary>
    private const int MaxDepth = 3;

    private readonly Dictionary<string, Problem> _byKey = Problems.ToDictionary(it => it.Key);

    /// <inheritdoc cref="Signs.IsMember"/>
    public Func<string, bool> IsMember { get; init; } = _ => true;

    /// <summary>Null if that problem is not there.</summary>
    public Problem? Find(string key) =>
        _byKey.GetValueOrDefault(key) is { Kind: not AlertKinds.NodeDrained } found ? found : null;

    /// <summary>A problem has its own excuse, and also one that all its present causes have.</summary>
    public Excuse ExcuseOf(Problem problem) => ExcuseOf(problem, MaxDepth);

    private Excuse ExcuseOf(Problem problem, int depth)
    {
        var causes = problem.Causes.Select(key => _byKey.GetValueOrDefault(key)).OfType<Problem>();
        var inherited = depth == 0 ? Excuse.None : causes.Select(it => ExcuseOf(it, depth - 1)).DefaultIfEmpty().Min();
        // Nobody asks for a flock that can't decide, or for a service of which nothing serves, however its nodes were stopped.
        if (problem.Critical && inherited == Excuse.Requested)
            return Excuse.Changing;
        return inherited > problem.Excuse ? inherited : problem.Excuse;
    }
}
