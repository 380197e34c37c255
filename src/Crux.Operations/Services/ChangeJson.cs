namespace Crux.Operations.Services;

/// <summary>The answer of a command that changes intent.</summary>
[AnswerOf(
    "apply",
    "run",
    "delete",
    "restart",
    "scale",
    "rollback",
    "rebalance",
    "node drain",
    "node undrain",
    "node forget",
    "hold release",
    "job run",
    "volume move",
    "volume promote",
    "update",
    "update pause",
    "update resume",
    "update promote",
    "update revert"
)]
[AnswerOf("update status", When = "with --wait")]
public sealed record ChangeJson(bool Changed, long Revision, bool Done, List<InstanceJson> Instances)
{
    public List<UpdateJson> Updates { get; init; } = [];

    public FailedJobJson? FailedJob { get; init; }

    public static ChangeJson Of(ChangeResult change) =>
        change.Waited is { } waited
            ? new(change.Changed, change.Revision, waited.Verdict.IsDone, InstanceJson.Of(waited.Instances))
            {
                Updates = waited.Rollouts.ConvertAll(it => UpdateJson.Of(it.Service, it.LastOutput)),
                FailedJob = waited.FailedJob,
            }
            : new(change.Changed, change.Revision, Done: false, []);
}
