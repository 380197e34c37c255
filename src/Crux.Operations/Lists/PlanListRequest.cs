using Crux.Cli.Hordes;
using Crux.Cli.Text;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Placement;

/// <summary>Which list or Compose project to plan.</summary>
internal sealed record PlanListRequest(ListOrProject Source, ListOverrides Overrides);
