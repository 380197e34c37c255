using System.Security.Cryptography.X509Certificates;
using Crux.Services;
using Crux.Services.Health;
using Crux.Services.Operator;
using Crux.Services.Reeve;
using Crux.Services.Trust;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Systems;

/// <summary>What a node gives to each of its systems.</summary>
/// <remarks>Thread-safe once the systems are made.</remarks>
public sealed class NodeContext
{
    /// <summary>The node's settings.</summary>
    public required CruxNodeOptions Options { get; init; }

    /// <summary>The node's id, name, address and rack.</summary>
    public required NodeFacts Facts { get; init; }

    /// <summary>This flock's folder in the state directory. A system keeps its files in a subfolder of its own.</summary>
    public required string FlockDirectory { get; init; }

    /// <summary>Members and leader.</summary>
    public required IGroupView View { get; init; }

    /// <summary>Channels to other nodes, over mutual TLS.</summary>
    public required IPeers Peers { get; init; }

    /// <summary>What this node shows in TLS, for connections to other flocks.</summary>
    public required X509Certificate2 Certificate { get; init; }

    /// <summary>Sealing and this node's attributes.</summary>
    public required IOrderDesk Orders { get; init; }

    /// <summary>The operators and their roles.</summary>
    public required OperatorBoard Operators { get; init; }

    /// <summary>Registers this node's services.</summary>
    public required HeartbeaterDriver Heartbeater { get; init; }

    /// <summary>Keeps the availability history; null on a node without one.</summary>
    public HealthminderDriver? Healthminder { get; init; }

    /// <summary>This node's part of the registry.</summary>
    public required ReeveDriver Reeve { get; init; }

    /// <summary>The trust rules in force.</summary>
    public required RuleBoard Rules { get; init; }

    /// <summary>The calls to this node's services that no rule allowed.</summary>
    public required CallLog Calls { get; init; }

    /// <summary>The events that <c>crux watch</c> shows.</summary>
    public required OperatorEvents Events { get; init; }

    /// <summary>The node's monotonic clock.</summary>
    public required MonotonicClock Clock { get; init; }

    /// <summary>The node's log.</summary>
    public required ILoggerFactory Loggers { get; init; }

    /// <summary>The names that this node's instances may use on its socket.</summary>
    public InstanceUsers InstanceUsers { get; } = new();

    /// <summary>The ingress calls it with a service's full name, its new requests, and how many of those ended with a 5xx status.</summary>
    public Action<string, long, long>? RequestsRouted { get; set; }
}
