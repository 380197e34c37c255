using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>What uses a node's disk.</summary>
public sealed record MeasuredDisk(DiskReply Reply, bool IsPruned);
