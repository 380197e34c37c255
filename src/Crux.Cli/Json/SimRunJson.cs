using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary><c>crux sim run --json</c> with one seed.</summary>
[AnswerOf("sim run")]
internal sealed record SimRunJson(
    string Scenario,
    ulong Seed,
    int Nodes,
    string Start,
    string TraceHash,
    bool Ok,
    double? FullViewSeconds,
    double? ProvisionalLeaderSeconds,
    double? FencedLeaderSeconds,
    SimAwaitedJson[] Awaited,
    SimSpreadJson ViewsPerNode,
    int? ViewChanges,
    int[] SettledSizes,
    int LeaderChanges,
    int EvictionsTrue,
    int EvictionsFalse,
    int Comebacks,
    SimKeysJson Keys,
    SimTrafficJson? ColdStart,
    SimTrafficJson? Steady,
    SimSpreadJson PeakBytesPerSecond,
    long Events,
    double VirtualSeconds,
    double WallSeconds,
    SimViolationJson[] Violations,
    string[] Failures,
    string Replay);
