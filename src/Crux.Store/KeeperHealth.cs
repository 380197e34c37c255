using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>Judges from the leader's figures whether a majority can rely on a keeper.</summary>
public static class KeeperHealth
{
    /// <summary>Three heartbeats at the default timing.</summary>
    private const int MaxSilentMs = 1500,
        MaxStalledMs = 1500;

    private const int MaxBehindEntries = 16;

    /// <summary>Whether the keeper answers, has caught up and can append.</summary>
    public static bool IsHealthy(KeeperStatus keeper) => FaultOf(keeper) is null;

    /// <summary>The keeper's fault; null if it is healthy. Of several it is the cause: a full disk also makes a keeper silent.</summary>
    public static KeeperFault? FaultOf(KeeperStatus keeper) =>
        keeper switch
        {
            { Lost: true } => KeeperFault.Lost,
            { DiskProblem.Length: > 0 } => KeeperFault.Disk,
            { SilentMs: > MaxSilentMs } => KeeperFault.Silent,
            { StalledMs: > MaxStalledMs } => KeeperFault.Stalled,
            { Copying: true } or { Behind: > MaxBehindEntries } => KeeperFault.Behind,
            _ => null,
        };

    /// <summary>The fault as words that follow the keeper's name, without a full stop; null if it is healthy.</summary>
    public static string? Describe(KeeperStatus keeper) =>
        FaultOf(keeper) switch
        {
            KeeperFault.Lost => "is shut out or has lost its log",
            KeeperFault.Disk => $"has a disk problem ({keeper.DiskProblem})",
            KeeperFault.Silent => $"has not answered the leader for {keeper.SilentMs / 1000} s",
            KeeperFault.Stalled => $"is stalled (it answers, but has appended nothing for {keeper.StalledMs / 1000} s)",
            KeeperFault.Behind => keeper.Copying ? "is still copying the store" : $"is {keeper.Behind} entries behind",
            _ => null,
        };
}
