using Crux.Protos;

namespace Crux.Operations.Monitoring;

/// <summary>The availability history of one period.</summary>
public sealed record HealthHistoryPage(HealthLevel Level, ShowHealthReply Window, List<HealthLine> Lines);
