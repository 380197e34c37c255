using Crux.Cli.Commands;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;

namespace Crux.Cli;

/// <summary>Changes who may give orders, with the root key.</summary>
internal static class OperatorChange
{
    public static async Task<int> AddAsync(
        CommandRun run, NodeConnection node, string rootKeyPath, string name, OperatorRole role, string? publicKeyPath, CancellationToken cancellationToken)
    {
        var claimed = await node.GetAuthorityAsync(cancellationToken);
        var roster = claimed.ProveRoster();
        var made = default(string);
        using var file = new OrderedFile(run);
        Id128 key;
        if (publicKeyPath is not null)
            key = OperatorRoster.KeyOf(ReadPublic(publicKeyPath));
        else if (roster.Operators.FirstOrDefault(it => it.Name == name) is { } known)
            key = known.Key;
        else
        {
            // Looked at before anything is written: a name that can't be is not worth a file.
            _ = roster.With(new(name, 0, role), out var wrong) ?? throw new Failure(ExitCode.Usage, wrong!);
            made = Path.GetFullPath($"{name}.operator");
            using var own = OperatorKeyCommand.Make(made);
            file.IsAt(made);
            key = OperatorRoster.KeyOf(own.PublicKey);
        }
        if (key == claimed.Root)
            throw new Failure(ExitCode.Refused, $"{publicKeyPath} is the root key itself. Have the operator make a key with 'crux operator key {name}'.");
        var after = roster.With(new(name, key, role), out var problem) ?? throw new Failure(ExitCode.Refused, problem!);
        var (sequence, upheld) = await GiveAsync(node, rootKeyPath, claimed, after, cancellationToken, file);
        run.Answer(
            () => new OperatorChangeJson(sequence, name, role.ToString().ToLowerInvariant(), made, upheld),
            terminal =>
            {
                terminal.Out.WriteLine($"Operator '{name}' has the role '{role.ToString().ToLowerInvariant()}': order {sequence}, {node.Spread}.");
                terminal.Out.WriteLine($"Operators now: {after}.");
                if (made is not null)
                    Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"{made} is the key: hand it over securely, and keep no copy.");
            });
        file.IsTold();
        return ExitCode.Ok;
    }

    public static async Task<int> RemoveAsync(CommandRun run, NodeConnection node, string rootKeyPath, string name, CancellationToken cancellationToken)
    {
        var claimed = await node.GetAuthorityAsync(cancellationToken);
        var roster = claimed.ProveRoster();
        if (roster.Operators.All(it => it.Name != name))
            throw new Failure(ExitCode.Refused, $"There is no operator '{name}'. See 'crux operator list'.");
        var after = roster.Without(name);
        var (sequence, upheld) = await GiveAsync(node, rootKeyPath, claimed, after, cancellationToken);
        run.Answer(
            () => new OperatorChangeJson(sequence, name, null, null, upheld),
            terminal =>
            {
                terminal.Out.WriteLine($"Operator '{name}' may give no more orders: order {sequence}, {node.Spread}.");
                terminal.Out.WriteLine($"Operators now: {after}.");
            });
        run.Warn($"The earlier orders of {name} stay in effect: see 'crux audit'. Undo unwanted ones with 'crux trust' and 'crux node'.");
        return ExitCode.Ok;
    }

    // First what is to stand, then whose word counts: in between nobody lacks either.
    private static async Task<(ulong Sequence, int Upheld)> GiveAsync(
        NodeConnection node, string rootKeyPath, ClaimedAuthority claimed, OperatorRoster after, CancellationToken cancellationToken, OrderedFile? file = null)
    {
        var orphans = claimed.Standing.Where(order => after.RoleOf(order) < OperatorRoster.RoleFor(order)).ToList();
        foreach (var some in orphans.Chunk(UpheldOrders.MaxOrders))
            await OperatorOrders.GiveAsync(node, rootKeyPath, OrderKind.Uphold, UpheldOrders.Write(some), cancellationToken);
        var order = await OperatorOrders.GiveAsync(node, rootKeyPath, OrderKind.Operators, after.ToPayload(), cancellationToken, file, claimed.Reply.Roster);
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
            throw new Failure(ExitCode.Refused, $"{path} can't be read: {problem.Message} Give the NAME.operator.pub file that 'crux operator key NAME' made.");
        }
    }
}
