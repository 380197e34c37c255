using System.Text.Json;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Monitoring;
using Grpc.Core;

namespace Crux.Cli.Monitoring;

/// <summary>What uses a node's disk.</summary>
internal sealed record MeasuredDisk(DiskReply Reply, bool IsPruned);
