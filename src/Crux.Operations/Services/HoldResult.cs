using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>Proctor's hold, and what a release would do.</summary>
internal sealed record HoldResult(HoldJson Hold, PreviewReply Release);
