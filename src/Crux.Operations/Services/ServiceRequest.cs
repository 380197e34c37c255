using System.Diagnostics;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary>Names the service or job that an operation acts on.</summary>
internal sealed record ServiceRequest(string Name, WaitChoice Wait);
