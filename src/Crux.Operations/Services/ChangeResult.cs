using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary>A change of intent that was stored.</summary>
/// <param name="Waited">Null if the operation did not wait.</param>
internal sealed record ChangeResult(bool Changed, long Revision, WaitResult? Waited = null);
