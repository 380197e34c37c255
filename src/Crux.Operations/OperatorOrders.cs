using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Protos;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations;

/// <summary>Signs what an operator orders, here and with the operator's key, and hands it to the local node.</summary>
public static class OperatorOrders
{
    /// <summary>Signs an order for the flock of the local node and gives it.</summary>
    /// <param name="node">Who is given the order.</param>
    /// <param name="keyPath">The operator's key.</param>
    /// <param name="kind">What is ordered.</param>
    /// <param name="payload">What belongs to it.</param>
    /// <param name="cancellationToken">Ends the waiting; an order on its way may hold all the same.</param>
    /// <param name="file">What the order puts into force; null where it is nothing of the kind.</param>
    /// <param name="rosterBefore">Of a change of the operators, those from which it was made; null for other orders.</param>
    /// <exception cref="Failure">The key can't be used or is not this flock's, or the order is not on the node's disk; the message says what to do.</exception>
    public static async Task<OperatorOrder> GiveAsync(
        NodeConnection node, string keyPath, OrderKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken, OrderedFile? file = null,
        ByteString? rosterBefore = null)
    {
        var order = await SignAsync(node, keyPath, kind, payload, cancellationToken);
        var request = new PlaceOrderRequest { Order = ByteString.CopyFrom(order.Raw.Span) };
        if (rosterBefore is not null)
            request.RosterBefore = rosterBefore;
        file?.OrderIsSent();
        PlaceOrderReply reply;
        try
        {
            reply = await SendAsync(order, node.Operator.PlaceOrderAsync(request, node.Within(cancellationToken)), cancellationToken);
        }
        catch (RpcException)
        {
            file?.OrderIsRefused();
            throw;
        }
        NoteTaken(node, order, reply.Unwritten, reply.Unheard);
        return order;
    }

    /// <summary>Waits for the answer to an order that is on its way.</summary>
    /// <exception cref="RpcException">The node refused the order.</exception>
    /// <exception cref="Failure">None came: the order may hold all the same.</exception>
    public static async Task<T> SendAsync<T>(OperatorOrder order, AsyncUnaryCall<T> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call;
        }
        // A node that dies while it waits for its disk has told others of the order by then.
        catch (RpcException lost) when (cancellationToken.IsCancellationRequested || !IsRefusal(lost.StatusCode))
        {
            throw new Failure(
                cancellationToken.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Timeout,
                $"Order {order.Sequence} was sent but not acknowledged, so it may be in effect. Check with 'crux audit'.");
        }
    }

    /// <summary>Whether the node said no; else it said nothing.</summary>
    public static bool IsRefusal(StatusCode code) => code is StatusCode.FailedPrecondition or StatusCode.InvalidArgument or StatusCode.PermissionDenied
        or StatusCode.ResourceExhausted or StatusCode.Unimplemented;

    /// <summary>The node has taken an order. One that only its memory holds is no success.</summary>
    /// <exception cref="Failure">What is in the way of the disk was said.</exception>
    public static void NoteTaken(NodeConnection node, OperatorOrder order, string unwritten, string unheard)
    {
        node.Scrutiny!.Remember(order);
        if (unwritten.Length > 0)
            throw new Failure(ExitCode.Refused, $"The order was accepted and is being sent to the other members, but this node would lose it in a restart: {unwritten} It keeps retrying; 'crux doctor' shows whether it still fails.");
        (node.Taken, node.Unheard) = (order.Sequence, unheard);
    }

    /// <summary>Signs an order for the flock of the local node, and leaves it to the caller to give it.</summary>
    /// <remarks><paramref name="rulesBefore"/> is as in <see cref="OrderScrutiny.Check"/>.</remarks>
    /// <exception cref="Failure">The key can't be used or is not this flock's, or the node is doubted; the message says what to do.</exception>
    public static async Task<OperatorOrder> SignAsync(
        NodeConnection node, string keyPath, OrderKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken, OperatorOrder? rulesBefore = null)
    {
        using var key = Read(keyPath);
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        var reply = scrutiny.Claimed.Reply.Clone();
        reply.HighestSequence = Math.Max(reply.HighestSequence, node.Taken ?? 0);
        // Said in the order: by the time a newcomer hears of it, its signer may have another role, or none.
        var isFirm = CheckRole(reply, key, keyPath, kind) == OperatorRole.Trust && kind is OrderKind.Approve or OrderKind.Deny;
        if (isFirm && payload.Length == OperatorOrder.MaxPayloadBytes)
            throw new Failure(ExitCode.Usage, $"One such order names at most {OrderNodes.MaxNodes - 1} nodes: split them over several commands.");
        var order = key.Sign(kind, reply, isFirm ? OrderNodes.Firmly(payload.Span) : payload.Span);
        scrutiny.Check(order, rulesBefore);
        return order;
    }

    /// <summary>The root key for a new flock file.</summary>
    /// <exception cref="Failure">The key may not replace the secret, or the node is doubted; the message says what to do.</exception>
    public static async Task<ReadOnlyMemory<byte>> ProveRootAsync(NodeConnection node, string keyPath, CancellationToken cancellationToken)
    {
        using var key = Read(keyPath);
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        CheckRole(scrutiny.Claimed.Reply, key, keyPath, OrderKind.ReplaceSecret);
        return scrutiny.ProveRoot();
    }

    /// <summary>The operators beside the root key, as a node told them.</summary>
    /// <exception cref="Failure">They can't be read.</exception>
    public static OperatorRoster RosterOf(GetAuthorityReply reply) => reply.Roster.IsEmpty ? OperatorRoster.Empty : OperatorRoster.TryRead(reply.Roster.Span, out var roster)
        ? roster
        : throw new Failure(ExitCode.Refused, "The node's operator list is in a format that this crux can't read. Compare 'crux --version' with 'fulcrum --version'.");

    /// <summary>Tells two operators' keys apart: eight hexadecimal digits.</summary>
    public static string Fingerprint(ReadOnlySpan<byte> publicKey) => Convert.ToHexStringLower(SHA256.HashData(publicKey).AsSpan(0, 4));

    // By the node's word, for the sake of a clear message: every member judges for itself.
    private static OperatorRole CheckRole(GetAuthorityReply reply, OperatorKey key, string keyPath, OrderKind kind)
    {
        if (reply.OperatorKey.IsEmpty)
            throw new Failure(ExitCode.Refused, "This node's flock file names no operator, so it takes no orders. Copy the flock file that 'crux secret new' made.");
        if (reply.OperatorKey.Span.SequenceEqual(key.PublicKey))
            return OperatorRole.Root;
        var needed = OperatorRoster.RoleFor(kind);
        var roster = RosterOf(reply);
        if (roster.Find(OperatorRoster.KeyOf(key.PublicKey)) is not { } own)
        {
            throw new Failure(ExitCode.Refused,
                $"{keyPath} is not the key of this flock's operator: {reply.Bloc}/{reply.Flock} obeys key {Fingerprint(reply.OperatorKey.Span)}{(roster.Operators.IsEmpty ? "" : $" and {roster.Operators.Length} more, see 'crux operator list'")}, and this is {Fingerprint(key.PublicKey)}. "
                + "Use the NAME.operator file that 'crux secret new' made together with the flock's NAME.flock.");
        }
        if (own.Role < needed)
        {
            throw new Failure(ExitCode.Refused,
                $"Operator '{own.Name}' has the role {Word(own.Role)}, but this command needs {Word(needed)}. Ask whoever holds the root key: 'crux operator add {own.Name} --role ROLE'.");
        }
        return own.Role;
    }

    private static string Word(OperatorRole role) => role == OperatorRole.Root ? "the root key" : $"'{role.ToString().ToLowerInvariant()}'";

    /// <summary>Reads an operator's key.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public static OperatorKey Read(string path)
    {
        if (!File.Exists(path))
            throw new Failure(ExitCode.Refused, $"There is no operator key at {path}. 'crux secret new' or 'crux operator key' made it as NAME.operator; name it with --operator-key FILE.");
        try
        {
            return OperatorKey.Read(path);
        }
        catch (FormatException problem)
        {
            throw new Failure(ExitCode.Refused, problem.Message);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"The operator key {path} can't be read: {problem.Message} Run the command as the key's owner.");
        }
    }
}
