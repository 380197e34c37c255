using System.Security.Cryptography;
using Crux.Cli.Manifests;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary>The peers of one horde.</summary>
internal sealed record PeerListing(string Horde, PeersJson Peers);
