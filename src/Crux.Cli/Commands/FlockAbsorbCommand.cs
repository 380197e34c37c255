using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock absorb</c>: the flock of this node ends, and its nodes go into another.</summary>
internal static class FlockAbsorbCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var survivor = new Argument<string>("UUID") { Description = "The UUID of the flock that remains, from 'crux flock show' on one of its nodes" };
        var key = options.OperatorKey;
        var yes = new Option<bool>("--yes") { Description = "Make the change; without this, only show what would be lost" };
        var command = new TaughtCommand("absorb", "Dissolves this flock and moves its nodes into another sealed flock.")
        {
            Examples =
            [
                ("crux flock absorb 4f1c57976823a043b8ce45aca72928e9 --operator-key prod.operator", "what would be lost"),
                ("crux flock absorb 4f1c57976823a043b8ce45aca72928e9 --operator-key prod.operator --yes", "do it"),
            ],
        };
        command.Add(survivor);
        command.NeedKey(options);
        command.Add(yes);
        survivor.Validators.Add(result =>
        {
            if (!TryRead(result.GetValueOrDefault<string>() ?? "", out _))
                result.AddError("UUID is 32 hexadecimal digits, as 'crux flock show' writes it.");
        });
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            TryRead(parsed.GetValue(survivor)!, out var uuid);
            return run.AskAsync((node, stop) => AbsorbAsync(run, node, uuid, parsed.GetValue(key)!, parsed.GetValue(yes), stop), token);
        });
        return command;
    }

    private static async Task<int> AbsorbAsync(CommandRun run, NodeConnection node, Id128 into, string key, bool isMeant, CancellationToken cancellationToken)
    {
        var sealing = await node.Operator.GetSealingAsync(new GetSealingRequest(), node.Within(cancellationToken));
        if (!sealing.AbsorbedInto.IsEmpty)
            throw new Failure(ExitCode.Refused, $"This flock is already waiting to be absorbed into {Words.Hex(sealing.AbsorbedInto)}. To cancel that or choose another flock, seal it again first: 'crux flock seal --expect N'.");
        if (sealing.Uuid.IsEmpty)
            throw new Failure(ExitCode.Refused,
                "This flock is not sealed: it joins any flock of the same bloc and name as soon as they meet, without an order. Check with 'crux doctor ADDRESS' that they reach each other.");
        var services = await node.Operator.ListServicesAsync(new ListServicesRequest(), node.Within(cancellationToken));
        var name = into.ToString();
        if (Words.Hex(sealing.Uuid) == name)
            throw new Failure(ExitCode.Refused, "A flock can't be absorbed into itself: run this on a node of the flock that you want to dissolve, and name the one that survives.");
        var isNear = await IsNearAsync(node, sealing, name, cancellationToken);
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        if (isMeant)
        {
            var payload = new byte[16];
            into.Write(payload);
            await OperatorOrders.GiveAsync(node, key, OrderKind.Absorb, payload, cancellationToken);
        }
        var answer = new AbsorbJson(
            isMeant, Words.Hex(sealing.Uuid), name, isNear, Rotation.Hex(keys.SecretTag), sealing.Members, (uint)services.Entries.Count, sealing.Orders,
            keys.NeedsApproval, [.. keys.ShutOut.Select(other => Words.Hex(other.NodeId))]);
        run.Answer(() => answer, screen => Write(answer, screen));
        if (!isNear)
            run.Warn("That flock has not been seen recently. Until it is, this flock admits no new node and cannot revoke one. See 'crux doctor ADDRESS' with one of its addresses; 'crux flock seal' cancels the order.");
        if (isMeant)
            return ExitCode.Ok;
        run.Warn("Nothing was done. Run it again with --yes.");
        return ExitCode.No;
    }

    // Bloc and name are part of the key that lets a node in: released for a flock of others, this one would stay unsealed.
    private static async Task<bool> IsNearAsync(NodeConnection node, GetSealingReply sealing, string uuid, CancellationToken cancellationToken)
    {
        var own = await node.Operator.GetAuthorityAsync(new GetAuthorityRequest(), node.Within(cancellationToken));
        var met = sealing.Foreigners.Where(foreigner => !foreigner.Uuid.IsEmpty && Words.Hex(foreigner.Uuid) == uuid).ToList();
        if (met is [var other, ..] && !met.Exists(foreigner => (foreigner.Bloc, foreigner.Flock) == (own.Bloc, own.Flock)))
        {
            throw new Failure(ExitCode.Refused, $"That flock is {other.Bloc}/{other.Flock}, and this one {own.Bloc}/{own.Flock}: only a flock with the same bloc and name can absorb it. "
                + $"To move a machine there, start its fulcrum with --bloc {other.Bloc} --flock {other.Flock}: it keeps nothing from this flock.");
        }
        return met.Count > 0;
    }

    private static void Write(AbsorbJson answer, Terminal terminal)
    {
        terminal.Out.WriteLine($"{(answer.Ordered ? "ends     " : "would end")}  {answer.From}");
        terminal.Out.WriteLine($"goes into  {answer.Into}{(answer.IsNear ? ", which is near" : ", which has not been seen recently")}");
        terminal.Out.WriteLine($"secret     tag {answer.SecretTag}: they join only if 'crux key show' there says the same");
        terminal.Out.WriteLine($"members    {answer.Members}: each joins anew, and needs approval where that flock asks for it");
        terminal.Out.WriteLine($"services   {answer.Services}: their entries are dropped and registered again with their next heartbeats");
        terminal.Out.WriteLine($"records    the birth record, the secondary keys, and {answer.Orders} operator's orders: lost");
        terminal.Out.WriteLine("rules      lost, with the key revocations: until a node has that flock's rules, its services answer everybody who can reach them");
        if (answer.NeedsApproval)
            terminal.Out.WriteLine("admission  by approval: lost, unless that flock asks for it too");
        if (answer.ShutOut.Count > 0)
            terminal.Out.WriteLine("shut out   lost: these get in with the flock file, unless 'crux node revoke ID' is given in that flock");
        foreach (var id in answer.ShutOut)
            terminal.Out.WriteLine($"           {id}");
    }

    private static bool TryRead(string text, out Id128 uuid)
    {
        var digits = text.Replace("-", "", StringComparison.Ordinal);
        uuid = digits.Length == 2 * Id128.SizeBytes && digits.All(char.IsAsciiHexDigit) ? Id128.Read(Convert.FromHexString(digits)) : 0;
        return uuid != 0;
    }
}
