namespace Crux.Scheduling.Proctor;

/// <summary>What a summary needs to know of an instance.</summary>
/// <param name="State">One of <see cref="InstanceStates"/>.</param>
internal readonly record struct InstanceFacts(
    string Name,
    string Node,
    string State,
    bool IsOutdated,
    bool IsOutOfPlace,
    bool IsOfJob
)
{
    /// <summary>Whether the kernel has recently enforced one of its limits.</summary>
    public bool IsLimited { get; init; }

    /// <summary>Whether it serves and stays, so that no command waits for it. The instance of a job has yet to end.</summary>
    public bool IsSettled => State == InstanceStates.Serving && !IsOutdated && !IsOutOfPlace && !IsOfJob;

    public void AddTo(InstanceTally tally)
    {
        tally.Instances++;
        if (State == InstanceStates.Serving)
            tally.Serving++;
        if (State is InstanceStates.Pending or InstanceStates.Starting)
            tally.Starting++;
        if (InstanceStates.IsTroubled(State))
            tally.Troubled++;
        if (IsOutdated && State != InstanceStates.Stopped)
            tally.Outdated++;
        if (IsOutOfPlace)
            tally.OutOfPlace++;
        if (IsLimited && State != InstanceStates.Stopped)
            tally.Limited++;
    }
}
