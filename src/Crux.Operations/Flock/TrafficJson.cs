namespace Crux.Operations.Flock;

/// <summary>The flock's datagrams since the node started.</summary>
public sealed record TrafficJson(
    ulong DatagramsSent, ulong BytesSent, ulong DatagramsReceived, ulong BytesReceived, ulong DatagramsRejected, ulong DatagramsDropped);
