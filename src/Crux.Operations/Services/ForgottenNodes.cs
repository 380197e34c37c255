using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>The nodes that proctor no longer expects.</summary>
internal sealed record ForgottenNodes(ChangeJson Change, List<string> Names);
