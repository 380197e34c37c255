using Crux.Gateway;
using Crux.Ingress.Forwarding;

namespace Crux.Ingress.Serving;

/// <summary>The instances of one service, as reached on one of its ports.</summary>
/// <remarks>Only one thread calls <see cref="Update"/>.</remarks>
/// <param name="service">Its full name.</param>
internal sealed class BackendSet(
    string service,
    IReadOnlyList<string> ports,
    Dialer dialer,
    Counters counters,
    Demand demand
)
{
    /// <summary>The name by which the trust rules know the ingress. It counts as a service of the route's horde.</summary>
    private const string Caller = "crux-ingress";

    private readonly HostUse _use = UseOf(service);
    private Dictionary<(string Node, string Id), Backend> _backends = [];
    private volatile BackendChoice _choice = new([], [], isComplete: false);
    private Route? _route;

    public IReadOnlyList<string> Ports => ports;

    public string Service => service;

    public Demand Demand => demand;

    public BackendChoice Choice => _choice;

    public WaitingRequests Waiting { get; } = new();

    /// <summary>The selector names the horde, so that the flock's own service of that name never stands in.</summary>
    public static HostUse UseOf(string service) =>
        HordeNames.HordeOf(service) is { Length: > 0 } horde
            ? new()
            {
                Caller = HordeNames.Qualify(horde, Caller),
                Service = $"crux://{horde}/{HordeNames.LocalOf(service)}",
            }
            : new() { Caller = Caller, Service = service };

    /// <inheritdoc cref="Demand.Take"/>
    public ServiceDemand? TakeDemand() => demand.Take(service, Waiting.Count, _choice.HasOffers);

    public IEnumerable<InstanceCounter> ListCounters() => _backends.Values.Select(backend => backend.Counter);

    /// <param name="facts">Null when no route leads here any more.</param>
    public void Update(GatewayFacts? facts)
    {
        var route = facts?.FindRoute(_use.Caller, _use.Service);
        if (ReferenceEquals(route, _route))
            return;
        _route = route;
        var before = _backends;
        _backends = [];
        _choice = new(
            Take(route?.Entries, isOffered: true),
            Take(route?.Vanished, isOffered: false),
            route?.Complete ?? false
        );
        foreach (var backend in before.Values)
            backend.Update(backend.Entry, isOffered: false);
        demand.NoteChange();

        Backend[] Take(IEnumerable<RouteEntry>? entries, bool isOffered)
        {
            var taken = new List<Backend>();
            foreach (var entry in entries ?? [])
            {
                var isKnown =
                    before.TryGetValue((entry.Node, entry.Id), out var known) && known.Entry.PlacedId == entry.PlacedId;
                var backend =
                    isKnown && before.Remove((entry.Node, entry.Id))
                        ? known!
                        : new(entry, counters.Of(service, entry.PlacedId), OpenAsync);
                backend.Update(entry, isOffered);
                taken.Add(_backends[(entry.Node, entry.Id)] = backend);
            }
            return [.. taken];
        }
    }

    /// <summary>Opens a connection for a TCP route. It belongs to no pool, and its bytes are never edited.</summary>
    public Task<ConnectionEnd> OpenTcpAsync(RouteEntry entry, CancellationToken cancellationToken) =>
        dialer.OpenAsync(_use.Caller, entry, ports, isOpaque: true, cancellationToken);

    private Task<ConnectionEnd> OpenAsync(RouteEntry entry, CancellationToken cancellationToken) =>
        dialer.OpenAsync(_use.Caller, entry, ports, isOpaque: false, cancellationToken);
}
