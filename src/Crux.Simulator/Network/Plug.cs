namespace Crux.Simulator.Network;

/// <summary>What others have to know of a node to exchange a datagram with it. Unlike the node it doesn't change while shards run, so all processors keep it.</summary>
/// <param name="Address">Where it is.</param>
/// <param name="Wire">On which wire.</param>
internal readonly record struct Plug(NetAddress Address, int Wire);
