using Crux.Contracts;
using Crux.Contracts.Info;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>What a backup of group info asks for, to be compared with what runs before it is restored.</summary>
public sealed class BackupContents(InfoListing backup)
{
    private readonly IntentSnapshot _intent = IntentSnapshot.Of(backup);

    /// <summary>The full names of its services and jobs.</summary>
    public IEnumerable<string> Services => _intent.Services.Select(service => service.Name);

    /// <summary>Its <c>once</c> jobs that had neither succeeded nor failed when it was taken.</summary>
    public IEnumerable<string> UnfinishedJobs =>
        _intent
            .Services.Where(service => service is { IsJob: true, Statement.Schedule: null })
            .Where(job =>
                _intent.Jobs.GetValueOrDefault(job.Name)
                    is not ({ Succeeded: true } or { Runs: [{ Failure.Length: > 0 }, ..] })
            )
            .Select(service => service.Name);

    /// <summary>By service, a hash that changes with its statement, and with its manifest if it reads that.</summary>
    public Dictionary<string, string> ListRequestHashes() =>
        _intent
            .Lists.Values.SelectMany(_intent.Bound)
            .DistinctBy(service => service.Name)
            .ToDictionary(service => service.Name, service => service.RequestHash);

    /// <summary>The instance that a service would run, such as <c>web1_3</c>; null if the backup does not say.</summary>
    public string? InstanceOf(string service) =>
        _intent.Rollouts.GetValueOrDefault(service)?.Record switch
        {
            null => null,
            var record => record.IsBackwards ? record.Current.From : record.Current.To,
        };

    /// <summary>What a restore stores for the record of a folder's copies. That may name the wrong one by now, so it counts only when both have met.</summary>
    public static ByteString VoidReplicas(ByteString stored) =>
        ReplicaSet.Parser.TryParse(stored.Span) is { } set
            ? new ReplicaSet(set) { Restored = true, ConfirmedBy = null }.ToByteString()
            : stored;

    /// <summary>The record that keeps proctor from acting on a restored store until an operator releases it.</summary>
    public static (string Key, ByteString Value) CreateHold(long nowUnixMs) =>
        (
            IntentKeys.StoreHold,
            new HoldRecord
            {
                Version = 1,
                Cause = HoldCause.Restore,
                SinceUnixMs = nowUnixMs,
            }.ToByteString()
        );
}
