using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Durable;

namespace Crux.Machines.Flock.Authority;

/// <summary>The order book as a disk has it: its floor (8), then each order behind its length (2), oldest first.</summary>
internal static class OrderMemory
{
    public static ReadOnlySpan<byte> Write(ulong floor, IEnumerable<OperatorOrder> orders)
    {
        var writer = new WireWriter(new byte[sizeof(ulong) + (OrderBook.MaxHeld * (2 + OperatorOrder.MaxBytes))]);
        writer.UInt64(floor);
        foreach (var order in orders)
        {
            writer.UInt16((ushort)order.Raw.Length);
            writer.Bytes(order.Raw.Span);
        }
        return writer.Written;
    }

    /// <exception cref="FlockMemoryException">It is anything else than what <see cref="Write"/> wrote.</exception>
    public static (ulong Floor, List<OperatorOrder> Orders) Read(ReadOnlySpan<byte> kept)
    {
        var reader = new WireReader(kept);
        var (floor, orders) = (reader.UInt64(), new List<OperatorOrder>());
        while (!reader.AtEnd && !reader.Failed && OperatorOrder.TryRead(reader.Take(reader.UInt16()), out var order))
            orders.Add(order);
        if (reader.Failed || !reader.AtEnd || orders.Count > OrderBook.MaxHeld)
            throw new FlockMemoryException(DurableKind.Orders, "The operator's orders on disk are of another version of fulcrum. Start the version that wrote them.");
        return (floor, orders);
    }
}
