using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Placement;
using Crux.Placement.Muster;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Operations.Services;

/// <summary>Which service to update, and to what.</summary>
/// <param name="To">Null for the newest published instance.</param>
public sealed record UpdateServiceRequest(string Name, string? To, WaitChoice Wait);
