using Crux.Ingress;
using Crux.Cli.Text;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Cli.Placement;

/// <summary>Where a service runs, and its routes.</summary>
/// <param name="Service">Null if the ingress itself was asked for.</param>
/// <param name="Routes">Null if the service has none.</param>
internal sealed record ServiceExplanation(PlacementState State, ServiceState? Service, IngressOverview? Routes);
