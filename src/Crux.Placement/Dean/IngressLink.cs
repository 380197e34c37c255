using Crux.Scheduling;
using Crux.Scheduling.Load;
using Crux.Services;

namespace Crux.Placement.Dean;

/// <summary>What a node's dean and its ingress tell each other.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class IngressLink
{
    /// <summary>The duties of the node's last share.</summary>
    public Latest<Duties> Duties { get; } = new(new Duties());

    /// <summary>What the ingress has counted for the instances of a service, by their ids.</summary>
    public Func<string, IEnumerable<(string Id, CallReport Calls)>> ListCalls { get; set; } = _ => [];

    /// <summary>Takes a gateway's id and its requests for the services that follow their load.</summary>
    public Action<ulong, IReadOnlyList<RequestSample>> RequestsCounted { get; set; } = (_, _) => { };
}
