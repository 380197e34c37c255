namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux plan</c> and <c>crux whatif</c>.</summary>
internal sealed record PlanJson(List<string> LostNodes, List<ServiceChangeJson> Services, Hordes.VerdictJson? Admission);
