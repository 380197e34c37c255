using Crux.Ingress;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Where a service runs, and its routes.</summary>
/// <param name="Service">Null if the ingress itself was asked for.</param>
/// <param name="Routes">Null if the service has none.</param>
public sealed record ServiceExplanation(PlacementState State, ServiceState? Service, IngressOverview? Routes);
