using Crux.Cli.Hordes;
using Crux.Cli.Text;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Placement;

/// <summary>What proctor would do.</summary>
/// <param name="Objections">Those that the operator does not override.</param>
internal sealed record ListPlan(PreviewReply Preview, List<ListObjection> Objections, string? PlanId);
