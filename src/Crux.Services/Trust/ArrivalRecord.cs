namespace Crux.Services.Trust;

/// <summary>
/// Lets a node that starts without rules tell a flock that has none from one whose rules had not come when it stopped.
/// The record is the uuid of the last flock for which the node was not waiting for rules, or 0.
/// </summary>
public static class ArrivalRecord
{
    public const string StoreKey = "arrival";

    /// <summary>Call it before the node can join a flock. A node of an earlier release has arrived where it is.</summary>
    /// <exception cref="GroupStoreException">The record is damaged.</exception>
    public static void Begin(IGroupStore store, Id128 lineage)
    {
        if (store.Read(StoreKey) is null)
            Write(store, lineage);
    }

    /// <summary>Whether the node stopped after it had joined this flock, and before it knew whether that has rules.</summary>
    public static bool IsPending(IGroupStore store, Id128 lineage) =>
        lineage != 0 && store.Read(StoreKey) is { } record && Id128.Read(record.Span) != lineage;

    public static void Write(IGroupStore store, Id128 lineage)
    {
        Span<byte> record = stackalloc byte[Id128.SizeBytes];
        lineage.Write(record);
        try
        {
            store.Write(StoreKey, record);
        }
        catch (IOException)
        {
            // A full disk must not stop the node. With an old record, the next start only waits for the flock's orders.
        }
    }
}
