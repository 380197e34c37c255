using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary>Which node to drain.</summary>
internal sealed record NodeDrainRequest(string Node, bool MovesVolumes, WaitChoice Wait);
