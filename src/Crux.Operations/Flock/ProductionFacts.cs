using Crux.Backups;
using Crux.Operations.Alerts;
using Crux.Operations.Lists;

namespace Crux.Operations.Flock;

/// <summary>What the checklist for production is judged by.</summary>
/// <param name="IsOnNode">Whether the command runs on a node, so that it can look at that node's files.</param>
/// <param name="RootKeyPath">Where the flock's root key is on this machine; null if it is in no known place.</param>
public sealed record ProductionFacts(
    bool IsOnNode,
    string? RootKeyPath,
    bool NeedsApproval,
    BackupState Backups,
    IReadOnlyList<ReceiverJson> Receivers,
    LossesJson Losses
);
