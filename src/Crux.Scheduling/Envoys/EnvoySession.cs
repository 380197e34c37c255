using Crux.Protos.Apps;

namespace Crux.Scheduling.Envoys;

/// <summary>One stream of one envoy process.</summary>
/// <param name="name">The envoy's api.</param>
/// <param name="send">Queues an event, or with null ends the stream.</param>
public sealed class EnvoySession(string name, NodeId node, Action<EnvoyEvent?> send)
{
    public string Name => name;

    public NodeId Node => node;

    public Action<EnvoyEvent?> Send => send;

    /// <summary>The event that it has not answered yet.</summary>
    public (EnvoyEvent Event, EnvoyDialogue Dialogue, Instant Since)? Asked { get; set; }
}
