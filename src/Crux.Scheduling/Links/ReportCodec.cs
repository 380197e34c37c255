namespace Crux.Scheduling.Links;

/// <summary>One end of a stream of reports. After the first, a report carries only what differs from the one before.</summary>
public sealed class ReportCodec
{
    private DeanReport? _last;

    public DeanReport Encode(DeanReport report)
    {
        var last = _last;
        _last = report;
        if (last is null)
            return report;
        var known = ById(last.Instances);
        var delta = new ReportDelta { SameRest = report.HasSameRestAs(last) };
        var changed = ById(report.Instances)
            .Values.Where(it => !known.Remove(it.Status.Id, out var same) || !same.Equals(it))
            .ToList();
        delta.RemovedIds.AddRange(known.Keys);
        var message = Assemble(delta.SameRest ? new DeanReport() : report, changed, report.SentTicks);
        message.Delta = delta;
        return message;
    }

    /// <summary>The whole report; null if the message is incomplete.</summary>
    public DeanReport? Decode(DeanReport message)
    {
        if (message.Instances.Any(instance => instance.Status is null))
            return null;
        if (message.Delta is not { } delta)
            return message.Inventory is null ? null : _last = message;
        if (_last is null || (!delta.SameRest && message.Inventory is null))
            return null;
        var replaced = delta.RemovedIds.Concat(message.Instances.Select(instance => instance.Status.Id)).ToHashSet();
        var instances = _last
            .Instances.Where(instance => !replaced.Contains(instance.Status.Id))
            .Concat(message.Instances);
        return _last = Assemble(delta.SameRest ? _last : message, instances, message.SentTicks);
    }

    // Of two entries with one id, the first counts.
    private static Dictionary<string, InstanceReport> ById(IEnumerable<InstanceReport> instances) =>
        instances.DistinctBy(instance => instance.Status.Id).ToDictionary(instance => instance.Status.Id);

    // It shares the parts, where a clone would copy each instance.
    private static DeanReport Assemble(DeanReport rest, IEnumerable<InstanceReport> instances, long sentTicks) =>
        new()
        {
            SentTicks = sentTicks,
            Instances = { instances },
            Inventory = rest.Inventory,
            Epoch = rest.Epoch,
            Views = { rest.Views },
            Fetched = { rest.Fetched },
            Volumes = { rest.Volumes },
            Moves = rest.Moves,
            Replicas = { rest.Replicas },
            ReplicaProblems = { rest.ReplicaProblems },
            OrphanedCopies = { rest.OrphanedCopies },
            DiskUsers = rest.DiskUsers,
            Level = rest.Level,
            StoreId = rest.StoreId,
            Restarted = rest.Restarted,
            Followed = { rest.Followed },
            Prepared = { rest.Prepared },
            Surveyed = { rest.Surveyed },
        };
}
