using System.Security.Cryptography;
using Crux.Cli.Manifests;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary>An invitation that is to be accepted.</summary>
/// <param name="Path">Of its file; - for standard input.</param>
internal sealed record ReceivedInvitation(PeerTerms Terms, string Path);
