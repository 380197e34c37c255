using Crux.Cli.Json;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Cli.Commands;

/// <summary>The availability history of one period.</summary>
internal sealed record HealthHistoryPage(HealthLevel Level, ShowHealthReply Window, List<HealthLine> Lines);
