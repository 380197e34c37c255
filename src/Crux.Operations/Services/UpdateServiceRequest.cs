using Crux.Cli.Files;
using Crux.Cli.Overlay;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Placement;
using Crux.Placement.Muster;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary>Which service to update, and to what.</summary>
/// <param name="To">Null for the newest published instance.</param>
internal sealed record UpdateServiceRequest(string Name, string? To, WaitChoice Wait);
