using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Node.Security;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Cli.Commands;

/// <summary><c>crux secret replace</c>: the old flock file lets nobody in any more; members stay.</summary>
internal static class SecretReplaceCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var file = OutOption.File("The new flock file, for new machines");
        var yes = new Option<bool>("--yes") { Description = "Proceed although members are unreachable; each of them will need the new file" };
        var key = options.OperatorKey;
        var command = new TaughtCommand("replace", "Creates a new flock file and stops admitting nodes with the old one. Current members need no change.")
        {
            Examples = [("crux secret replace --out prod-2.flock --operator-key prod.operator --timeout 1m", "waits until the old one is closed")],
        };
        command.Add(file);
        command.Add(yes);
        command.NeedKey(options);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync((node, stop) => ReplaceAsync(run, node, Path.GetFullPath(parsed.GetValue(file)!), parsed.GetValue(key)!, parsed.GetValue(yes), stop), token);
        });
        return command;
    }

    private static async Task<int> ReplaceAsync(CommandRun run, NodeConnection node, string path, string keyPath, bool isMeant, CancellationToken cancellationToken)
    {
        if (!isMeant && (await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken))).MembersUnreachable is > 0 and var away)
        {
            throw new Failure(ExitCode.No, $"Nothing was done: {away} {(away == 1 ? "member is" : "members are")} unreachable, and would stay outside until given the new file and restarted. "
                + "See 'crux members'; wait until all are back, or run it again with --yes.");
        }
        var flock = FlockFile.Create((await OperatorOrders.ProveRootAsync(node, keyPath, cancellationToken)).Span);
        // Offered first, and written before it is ordered: a secret that only the flock knows would lock new machines out.
        var offer = await OfferAsync(node, flock, keyPath, cancellationToken);
        Write(flock, path);
        using var file = new OrderedFile(run);
        file.IsAt(path);
        await OperatorOrders.GiveAsync(node, keyPath, OrderKind.ReplaceSecret, offer.Payload, cancellationToken, file);
        // Not by the generation's number: a leader that has not heard of the order makes keys as well.
        var keys = await Rotation.FollowAsync(run, node, now => now.SecretTag == offer.Tag || HasPassedOver(now), cancellationToken);
        var (isDone, tag) = (keys.SecretTag == offer.Tag, Rotation.Hex(offer.Tag));
        if (!isDone && HasPassedOver(keys))
        {
            file.IsTold();
            throw new Failure(ExitCode.No, $"The secret in {path} is not the flock's: the order reached the leader too late (for example from a partitioned node), or another order replaced it. "
                + "The old file may still let machines in. Run it again, with another --out.");
        }
        run.Answer(
            () => new SecretReplacedJson(path, flock.Fingerprint, tag, keys.Generation, isDone),
            terminal =>
            {
                terminal.Out.WriteLine($"{new Cell(path, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"for new machines (fingerprint {flock.Fingerprint}). "
                    + (isDone ? "The old file lets nobody in any more." : $"The old file stops working once 'crux key show' says secret tag {tag}; if new keys come without it, run this again."));
            });
        file.IsTold();
        return Rotation.Tell(run, keys, isDone);
    }

    private static async Task<OfferedSecret> OfferAsync(NodeConnection node, FlockFile flock, string keyPath, CancellationToken cancellationToken)
    {
        var addressee = (await node.GetScrutinyAsync(keyPath, cancellationToken)).Claimed.Reply;
        var reply = await node.Operator.OfferSecretAsync(new OfferSecretRequest { Secret = ByteString.CopyFrom(flock.Secret.Span) }, node.Within(cancellationToken));
        var offer = new OfferedSecret(reply.Payload.Memory, (ushort)reply.SecretTag);
        return offer.IsCommittedTo(new FlockCredentials(addressee.Flock, new BlocId(addressee.Bloc), flock.Secret))
            ? offer
            : throw new Failure(ExitCode.Refused, "Nothing was done: the node did not prove that the order contains the new secret. "
                + "Compare 'crux --version' with 'fulcrum --version' there; if they are the same, treat that node as compromised and use another.");
    }

    // The leader has answered the order, and no other keys are to come.
    private static bool HasPassedOver(GetKeysReply keys) => keys is { Generation: > 0, Next: 0, Outdated: false };

    private static void Write(FlockFile flock, string path)
    {
        if (Path.Exists(path))
            throw new Failure(ExitCode.Refused, $"{path} is there already, and is not overwritten. Choose another name with --out.");
        try
        {
            flock.Write(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{path} can't be written: {problem.Message} Name another file with --out.");
        }
    }
}
