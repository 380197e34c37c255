using Crux.Backups.Volumes;
using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;

namespace Crux.Backups.Operations;

/// <summary>Limits a horde's operators to the snapshots of their own volumes. The target and the site are the flock's.</summary>
internal static class BackupScopes
{
    public static bool Matches(BackupQuery query, string subject) =>
        (query.Subject.Length == 0 || query.Subject == subject)
        && (query.Horde.Length == 0 || query.Horde == HordeNames.HordeOf(subject));

    public static void AddTo(ScopeTable table)
    {
        var service = BackupDesk.Descriptor;
        table.Add<BackupQuery, BackupState>(service, "GetState", HordeRights.View, Limit, (reply, call) =>
        {
            reply.Target = reply.Target is null ? null : new();
            call.Localize(reply);
        });
        table.Add<BackupQuery, Snapshot>(service, "ListSnapshots", HordeRights.View, Limit, (reply, call) =>
            call.Localize(reply)
        );
        table.Add<BackupJob, JobNews>(service, "Run", HordeRights.Deploy, Limit, (reply, call) => call.Localize(reply));
    }

    private static void Limit(BackupQuery query, HordeCall call)
    {
        query.Horde = call.Horde;
        query.Subject = call.QualifyFilter(query.Subject);
    }

    private static void Limit(BackupJob job, HordeCall call)
    {
        if (job.HasSnapshot)
        {
            call.Audit = $"volume snapshot {job.Snapshot}";
            job.Snapshot = call.Qualify(job.Snapshot);
            return;
        }
        var order = RestoreOrders.Read(job.Restore.Memory);
        call.Demand(order is not null && call.Owns(order.Subject) && call.Owns(order.Owner));
        call.Demand(call.Members.Any(member => member.Id == NodeId.Read(order!.NodeId.Span)));
        call.Audit = call.Localize(RestoreOrders.Describe(order!));
    }
}
