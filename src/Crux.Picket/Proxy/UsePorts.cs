using System.Net;
using System.Net.Sockets;
using Crux.Node.Systems;
using Crux.Picket.Linux;

namespace Crux.Picket.Proxy;

/// <summary>The local ports of <c>uses</c>. Instances share a port, and the uid of a connection decides where it leads.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class UsePorts(PicketSystem picket, Dialer dialer, PicketReporter reporter, CancellationToken stopping) : IDisposable
{
    /// <summary>A further connection to one port is reset.</summary>
    private const int MaxConnections = 4_096;

    private const int LogPauseMs = 1_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Acceptor> _ports = [];
    private readonly List<Route> _starting = [];
    private volatile Route[] _routes = [];
    private long _logAtMs;

    /// <summary>For each port that could not be opened, why.</summary>
    public IReadOnlyDictionary<string, string> Problems { get; private set; } = new Dictionary<string, string>();

    /// <summary>Opens the ports of an instance that is about to start, and keeps them open at least until the result is disposed.</summary>
    /// <exception cref="InstanceRefusedException">A port is in use.</exception>
    public IDisposable? Reserve(InstanceSpec spec, uint user)
    {
        if (spec.Uses.Count == 0)
            return null;
        var routes = RoutesOf(spec, user).ToList();
        lock (_gate)
        {
            _starting.AddRange(routes);
            Update();
            var reservation = new Reservation(this, routes);
            if (routes.Select(FindProblem).OfType<string>().FirstOrDefault() is not { } problem)
                return reservation;
            reservation.Dispose();
            throw new InstanceRefusedException(problem);
        }
    }

    /// <summary>Opens and closes ports to match the instances.</summary>
    public void Update()
    {
        lock (_gate)
        {
            var running = picket.Board.Current.Where(it => it.Status.Phase != InstancePhase.Stopped).SelectMany(it => RoutesOf(it.View.Spec, it.View.State.User));
            _routes = stopping.IsCancellationRequested ? [] : [.. _starting, .. running];
            var (wanted, problems) = (_routes.Select(route => route.Address).ToHashSet(), new Dictionary<string, string>());
            foreach (var address in _ports.Keys.Except(wanted).ToList())
            {
                _ports[address].Dispose();
                _ports.Remove(address);
            }
            foreach (var address in wanted.Where(address => !_ports.ContainsKey(address)))
            {
                try
                {
                    _ = (_ports[address] = new Acceptor(IPEndPoint.Parse(address))).RunAsync(MaxConnections, socket => ServeAsync(address, socket), stopping);
                }
                catch (SocketException)
                {
                    problems[address] = $"{address} is in use on this node, so 'uses' can't listen there. Choose another port, or stop what 'ss -tlpn' shows on it.";
                }
            }
            Problems = problems;
        }
    }

    /// <summary>Closes all ports. The node must be stopping.</summary>
    public void Dispose() => Update();

    private IEnumerable<Route> RoutesOf(InstanceSpec spec, uint user) =>
        spec.Uses.Select(use => new Route(use.Address, picket.IsIsolated ? user : Libc.EffectiveUser(), InstanceName.Parse(spec.Instance), Selector.Parse(use.Service)));

    private string? FindProblem(Route route) => _routes.Any(other => (other.Address, other.User) == (route.Address, route.User) && (other.Service, HordeNames.HordeOf(other.Caller.Api)) != (route.Service, HordeNames.HordeOf(route.Caller.Api)) && other.Caller.Api != route.Caller.Api)
        ? $"{route.Address} already leads to another service, and without root this node can't tell its instances apart. Choose another port."
        : Problems.GetValueOrDefault(route.Address);

    private async Task ServeAsync(string address, Socket socket)
    {
        try
        {
            var user = InstanceUsers.OwnerOf(LoopbackUser.Of(socket) ?? throw new IOException("The caller closed it before it could be identified."));
            var route = Array.Find(_routes, route => route.User == user && route.Address == address)
                ?? throw new IOException($"User {user} is not an instance that declares this port. Use 'crux connect'.");
            using var target = (await dialer.OpenAsync(route.Caller.ToString(), route.Service, stopping)).End;
            using var caller = new SocketEnd(socket);
            await caller.JoinAsync(target, stopping);
        }
        catch (Exception problem) when (problem is IOException or InvalidOperationException && Libc.BootMs >= _logAtMs)
        {
            _logAtMs = Libc.BootMs + LogPauseMs;
            reporter.NotConnected(address, problem.Message);
        }
    }

    private sealed record Route(string Address, uint User, InstanceName Caller, Selector Service);

    private sealed class Reservation(UsePorts ports, List<Route> routes) : IDisposable
    {
        public void Dispose()
        {
            lock (ports._gate)
                routes.ForEach(route => ports._starting.Remove(route));
            ports.Update();
        }
    }
}
