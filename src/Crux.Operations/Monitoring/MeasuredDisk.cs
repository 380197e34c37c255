using System.Text.Json;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Monitoring;
using Grpc.Core;

namespace Crux.Operations.Monitoring;

/// <summary>What uses a node's disk.</summary>
public sealed record MeasuredDisk(DiskReply Reply, bool IsPruned);
