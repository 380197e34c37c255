namespace Crux.Ingress.Tables;

/// <summary>Decides what the ingress nodes remember of their shared addresses. It does no IO.</summary>
/// <remarks>
/// A machine that answers for an address is a stranger only if no node has held that address.
/// So a holder whose messages are lost can't make the others refuse it for good.
/// </remarks>
internal static class AddressRecords
{
    /// <summary>The record of a node's next table.</summary>
    /// <param name="stored">That of group info.</param>
    /// <param name="before">That of the node's last table.</param>
    public static AddressRecord ForTable(
        long listRevision,
        IEnumerable<string> listed,
        AddressRecord? stored,
        AddressRecord? before
    )
    {
        var record = CopyFor(listRevision, stored);
        // A new list must not make a stranger of the node that holds the address.
        var kept = listed.Intersect(before?.Held ?? []).Except(record.Strangers.Keys);
        record.Held.AddRange([.. kept.Except(record.Held)]);
        return record;
    }

    /// <summary>What group info should have after a gateway's reports; null if it has that.</summary>
    public static AddressRecord? After(long listRevision, AddressRecord? stored, IEnumerable<AddressReport> reports)
    {
        var record = CopyFor(listRevision, stored);
        foreach (var report in reports.Where(it => it.ListRevision == listRevision))
        {
            if (record.Held.Contains(report.Address))
                continue;
            if (report.Holds || report.OtherHolders.Count > 0)
            {
                record.Held.Add(report.Address);
                record.Strangers.Remove(report.Address);
            }
            else if (report.Stranger.Length > 0)
            {
                record.Strangers.TryAdd(report.Address, report.Stranger);
            }
        }
        return record.Equals(CopyFor(listRevision, stored)) ? null : record;
    }

    private static AddressRecord CopyFor(long listRevision, AddressRecord? stored) =>
        stored?.ListRevision == listRevision
            ? stored.Clone()
            : new() { Version = IngressKeys.Version, ListRevision = listRevision };
}
