using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>What proctor would do.</summary>
/// <param name="Objections">Those that the operator does not override.</param>
public sealed record ListPlan(PreviewReply Preview, List<ListObjection> Objections, string? PlanId)
{
    /// <summary>The settings and secrets that change with the list.</summary>
    public List<ServiceSettingJson> Settings { get; init; } = [];
}
