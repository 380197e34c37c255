using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>The answer of <c>crux plan</c>, <c>crux whatif</c> and <c>crux scale --dry-run</c>.</summary>
/// <param name="PlanId">For <c>--if-plan</c>; null if the plan is not of a khan list.</param>
[AnswerOf("plan", "whatif lose", "whatif drain")]
[AnswerOf("scale", "rollback", When = "with --dry-run")]
public sealed record PlanJson(
    List<string> LostNodes,
    List<ServiceChangeJson> Services,
    VerdictJson? Admission,
    bool NeedsAllowStop,
    List<ObjectionJson> Objections,
    string? PlanId
)
{
    /// <summary>The settings and secrets that change with the list.</summary>
    public List<ServiceSettingJson> Settings { get; init; } = [];

    /// <summary>The volumes that gain or lose their second copy, or change their size.</summary>
    public List<CopyChangeJson> Volumes { get; init; } = [];

    /// <summary>For lost or drained nodes.</summary>
    public List<TakeoverJson> Takeovers { get; init; } = [];

    /// <summary>For lost nodes.</summary>
    public List<LostPartJson> Down { get; init; } = [];

    /// <summary>For drained nodes.</summary>
    public List<StayingJson> Staying { get; init; } = [];

    public static PlanJson Of(ListPlan plan) =>
        new(
            [.. plan.Preview.LostNodes],
            [.. plan.Preview.Services.Select(ServiceChangeJson.Of)],
            VerdictJson.Of(plan.Preview.Admission),
            plan.Preview.Stops.Count > 0,
            plan.Objections.ConvertAll(ObjectionJson.Of),
            plan.PlanId
        )
        {
            Settings = plan.Settings,
            Volumes = [.. plan.Preview.Copies.Select(CopyChangeJson.Of)],
            Takeovers = [.. plan.Preview.Takeovers.Select(TakeoverJson.Of)],
            Down = [.. plan.Preview.Down.Select(LostPartJson.Of)],
            Staying = [.. plan.Preview.Staying.Select(StayingJson.Of)],
        };
}
