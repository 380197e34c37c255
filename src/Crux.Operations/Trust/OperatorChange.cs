using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Protos;

namespace Crux.Operations.Trust;

/// <summary>Lists who may give orders, and changes that with the root key.</summary>
public static class OperatorChange
{
    public static async Task<Outcome<OperatorsJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Operator.GetAuthorityAsync(new GetAuthorityRequest(), node.Within(cancellationToken));
        var operators = OperatorOrders
            .RosterOf(reply)
            .Operators.OrderBy(it => it.Name, StringComparer.Ordinal)
            .Select(it => new OperatorJson(it.Name, it.Role.ToString().ToLowerInvariant(), it.Key.ToString()))
            .ToList();
        var root = reply.OperatorKey.IsEmpty ? "" : OperatorRoster.KeyOf(reply.OperatorKey.Span).ToString();
        var answer = new OperatorsJson(root, operators);
        if (root.Length == 0)
            session.Warn(
                "This node's flock file names no operator, so it takes no orders. Copy the flock file that 'crux secret new' made."
            );
        return answer;
    }

    public static async Task<Outcome<ChangedRoster>> AddAsync(
        Session session,
        NewOperator request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (name, role, publicKeyPath) = request;
        var claimed = await node.GetAuthorityAsync(cancellationToken);
        var roster = claimed.ProveRoster();
        var made = default(string);
        using var file = new OrderedFile(session.Caller);
        Id128 key;
        if (publicKeyPath is not null)
            key = OperatorRoster.KeyOf(ReadPublic(publicKeyPath));
        else if (roster.Operators.FirstOrDefault(it => it.Name == name) is { } known)
            key = known.Key;
        else
        {
            // Looked at before anything is written: a name that can't be is not worth a file.
            _ = roster.With(new(name, 0, role), out var wrong) ?? throw new Failure(ExitCode.Usage, wrong!);
            made = OperatorKeys.PathOfNew(session.Caller, name);
            using var own = OperatorKeys.Make(made, KnownFlocks.HeadingFor(claimed, session.KeyPath));
            file.IsAt(made);
            key = OperatorRoster.KeyOf(own.PublicKey);
        }
        if (key == claimed.Root)
            throw new Failure(
                ExitCode.Refused,
                $"{publicKeyPath} is the root key itself. Have the operator make a key with 'crux operator key {name}'."
            );
        var after = roster.With(new(name, key, role), out var problem) ?? throw new Failure(ExitCode.Refused, problem!);
        var (sequence, upheld) = await GiveAsync(node, session.KeyPath, claimed, after, cancellationToken, file);
        var answer = new ChangedRoster(
            new OperatorChangeJson(sequence, name, role.ToString().ToLowerInvariant(), made, upheld),
            after,
            node.Spread
        );
        file.IsTold();
        // A lower role or a new key leaves the same lists behind as a removal.
        if (
            roster.Operators.FirstOrDefault(it => it.Name == name) is not { Role: >= OperatorRole.Operate } before
            || after.Find(before.Key)?.Role >= OperatorRole.Operate
        )
            return answer;
        var lists = new OrphanedLists(session, name, before.Key.ToString());
        await lists.NameAsync(takeOver: null, cancellationToken);
        return answer with { Change = answer.Change with { UnsignedLists = lists.Left } };
    }

    public static async Task<Outcome<ChangedRoster>> RemoveAsync(
        Session session,
        OperatorRemoval request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (name, takesOver) = request;
        var claimed = await node.GetAuthorityAsync(cancellationToken);
        var roster = claimed.ProveRoster();
        var removed = roster.Operators.FirstOrDefault(it => it.Name == name);
        if (removed is null && !takesOver)
            throw new Failure(ExitCode.Refused, $"There is no operator '{name}'. See 'crux operator list'.");
        // The lists of an operator who was removed earlier can still be taken over.
        var answer = new ChangedRoster(
            new OperatorChangeJson(0, name, null, null, 0),
            roster,
            "no operator had that name"
        );
        if (removed is not null)
        {
            var after = roster.Without(name);
            var (sequence, upheld) = await GiveAsync(node, session.KeyPath, claimed, after, cancellationToken);
            answer = new ChangedRoster(new OperatorChangeJson(sequence, name, null, null, upheld), after, node.Spread);
            session.Warn(
                $"The earlier orders of {name} stay in effect: see 'crux audit'. Undo unwanted ones with 'crux trust' and 'crux node'."
            );
        }
        var lists = new OrphanedLists(session, name, removed?.Key.ToString());
        var problem = takesOver ? await lists.TakeOverAsync(cancellationToken) : null;
        if (!takesOver && removed!.Role >= OperatorRole.Operate)
            await lists.NameAsync($"crux operator remove {name} --take-over", cancellationToken);
        var change = answer.Change with { UnsignedLists = lists.Left, TakenOver = lists.TakenOver };
        return new(answer with { Change = change }, problem is null ? ExitCode.Ok : ExitCode.No, problem);
    }

    // First what is to stand, then whose word counts: in between nobody lacks either.
    private static async Task<(ulong Sequence, int Upheld)> GiveAsync(
        NodeConnection node,
        string rootKeyPath,
        ClaimedAuthority claimed,
        OperatorRoster after,
        CancellationToken cancellationToken,
        OrderedFile? file = null
    )
    {
        var orphans = claimed.Standing.Where(order => after.RoleOf(order) < OperatorRoster.RoleFor(order)).ToList();
        foreach (var some in orphans.Chunk(UpheldOrders.MaxOrders))
            await OperatorOrders.GiveAsync(
                node,
                rootKeyPath,
                OrderKind.Uphold,
                UpheldOrders.Write(some),
                cancellationToken
            );
        var order = await OperatorOrders.GiveAsync(
            node,
            rootKeyPath,
            OrderKind.Operators,
            after.ToPayload(),
            cancellationToken,
            file,
            claimed.Reply.Roster
        );
        return (order.Sequence, orphans.Count);
    }

    public static byte[] ReadPublic(string path)
    {
        try
        {
            return OperatorKey.ReadPublic(path);
        }
        catch (FormatException problem)
        {
            throw new Failure(ExitCode.Refused, problem.Message);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be read: {problem.Message} Give the NAME.operator.pub file that 'crux operator key NAME' made."
            );
        }
    }
}
