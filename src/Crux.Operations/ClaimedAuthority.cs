using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations;

/// <summary>What a node says of its flock's operators and orders, and how much of that is proved, if the root key is the one that it names.</summary>
public sealed class ClaimedAuthority : IDisposable
{
    private readonly OrderSignatures _signatures;
    private readonly List<OperatorOrder> _orders;

    /// <exception cref="Failure">No order can be for that flock.</exception>
    public ClaimedAuthority(GetAuthorityReply reply)
    {
        if (!NameRules.Holds(reply.Bloc) || !NameRules.Holds(reply.Flock))
            throw new Failure(ExitCode.Refused, "The node reports an invalid flock name. Run the command on another node.");
        (Reply, _signatures) = (reply, new OrderSignatures(reply.OperatorKey.Memory));
        Flock = $"{reply.Bloc}/{reply.Flock}/{(reply.Lineage.Length == Id128.SizeBytes ? Id128.Read(reply.Lineage.Span) : 0)}";
        _orders = [.. reply.Orders.Select(raw => OperatorOrder.TryRead(raw.Span, out var order) ? order : null).OfType<OperatorOrder>().OrderByDescending(order => order.Sequence)];
        // The newest list alone: in an older one stands who was taken back.
        RosterOrder = _orders.Find(order => order.Kind == OrderKind.Operators && Stands(order));
        _signatures.Learn(_orders.Where(order => order == RosterOrder || (order.Kind == OrderKind.Uphold && IsForFlock(order))));
    }

    public GetAuthorityReply Reply { get; }

    /// <summary><c>BLOC/NAME/UUID</c>.</summary>
    public string Flock { get; }

    /// <summary>Stands for the root key that it names.</summary>
    public Id128 Root => OperatorRoster.KeyOf(Reply.OperatorKey.Span);

    /// <summary>The newest list of operators that it shows and the root key has signed; null where there is none.</summary>
    public OperatorOrder? RosterOrder { get; }

    /// <summary>The orders that it remembers and that <see cref="Stands">stand</see>, the newest first.</summary>
    public IEnumerable<OperatorOrder> Standing => _orders.Where(Stands);

    /// <summary>The highest sequence that the root key is proved to have given, be it before the flock was sealed or absorbed.</summary>
    public ulong RootSequence => _orders.Find(order => order.SignerKey.IsEmpty && _signatures.IsRight(order))?.Sequence ?? 0;

    /// <summary>Whether an order is for this flock and signed by who may give it, or upheld.</summary>
    public bool Stands(OperatorOrder order) => IsForFlock(order) && _signatures.IsRight(order);

    /// <summary>The operators beside the root key.</summary>
    /// <exception cref="Failure">The root key has not signed those that it names.</exception>
    public OperatorRoster ProveRoster()
    {
        var claimed = OperatorOrders.RosterOf(Reply);
        return (RosterOrder is null ? claimed.Operators.IsEmpty : RosterOrder.Payload.Span.SequenceEqual(claimed.ToPayload())) ? claimed
            : throw new Failure(ExitCode.Refused, $"Nothing was signed: the node names operators ({claimed}), but shows no order of the root key that appointed them. "
                + "Its fulcrum is older than crux, it is being absorbed, or it is compromised. Run the command on another member.");
    }

    public void Dispose() => _signatures.Dispose();

    private bool IsForFlock(OperatorOrder order) => $"{order.Bloc}/{order.Flock}/{order.Lineage}" == Flock;
}
