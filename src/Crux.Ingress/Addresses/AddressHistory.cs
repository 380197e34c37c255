namespace Crux.Ingress.Addresses;

/// <summary>What the flock has recorded about one shared address. See <see cref="AddressRecord"/>.</summary>
/// <param name="Stranger">A MAC; null if none is recorded.</param>
internal readonly record struct AddressHistory(long ListRevision, bool WasHeld, string? Stranger)
{
    public static AddressHistory Of(AddressRecord? record, string address) =>
        record is null
            ? default
            : new(record.ListRevision, record.Held.Contains(address), record.Strangers.GetValueOrDefault(address));
}
