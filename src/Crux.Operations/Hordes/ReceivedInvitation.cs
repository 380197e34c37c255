using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Hordes;

/// <summary>An invitation that is to be accepted.</summary>
/// <param name="Path">Of its file; - for standard input.</param>
public sealed record ReceivedInvitation(PeerTerms Terms, string Path);
