using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Hordes;

/// <summary>The peers of one horde.</summary>
public sealed record PeerListing(string Horde, PeersJson Peers);
