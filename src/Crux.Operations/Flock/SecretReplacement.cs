using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Node.Security;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Operations.Flock;

/// <summary>Replaces a flock's secret, so that the old flock file admits no node.</summary>
public static class SecretReplacement
{
    public static async Task<Outcome<SecretReplacedJson>> ReplaceAsync(
        Session session,
        NewFlockFile request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (path, keyPath, isMeant) = (Path.GetFullPath(request.Path), session.KeyPath, request.IsMeant);
        if (
            !isMeant
            && (
                await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken))
            ).MembersUnreachable
                is > 0
                    and var away
        )
        {
            throw new Failure(
                ExitCode.No,
                $"Nothing was done: {away} {(away == 1 ? "member is" : "members are")} unreachable, and would stay outside until given the new file and restarted. "
                    + "See 'crux members'; wait until all are back, or run it again with --yes."
            );
        }
        var flock = FlockFile.Create((await OperatorOrders.ProveRootAsync(node, keyPath, cancellationToken)).Span);
        // Offered first, and written before it is ordered: a secret that only the flock knows would lock new machines out.
        var offer = await OfferAsync(node, flock, keyPath, cancellationToken);
        Write(flock, path);
        using var file = new OrderedFile(session.Caller);
        file.IsAt(path);
        await OperatorOrders.GiveAsync(node, keyPath, OrderKind.ReplaceSecret, offer.Payload, cancellationToken, file);
        // Not by the generation's number: a leader that has not heard of the order makes keys as well.
        var keys = await Rotation.FollowAsync(
            session,
            node,
            now => now.SecretTag == offer.Tag || HasPassedOver(now),
            cancellationToken
        );
        var (isDone, tag) = (keys.SecretTag == offer.Tag, Rotation.Hex(offer.Tag));
        if (!isDone && HasPassedOver(keys))
        {
            file.IsTold();
            throw new Failure(
                ExitCode.No,
                $"The secret in {path} is not the flock's: the order reached the leader too late (for example from a partitioned node), or another order replaced it. "
                    + "The old file may still let machines in. Run it again, with another --out."
            );
        }
        var answer = new SecretReplacedJson(path, flock.Fingerprint, tag, keys.Generation, isDone);
        file.IsTold();
        return new(answer, Rotation.Tell(session, keys, isDone));
    }

    private static async Task<OfferedSecret> OfferAsync(
        NodeConnection node,
        FlockFile flock,
        string keyPath,
        CancellationToken cancellationToken
    )
    {
        var addressee = (await node.GetScrutinyAsync(keyPath, cancellationToken)).Claimed.Reply;
        var reply = await node.Operator.OfferSecretAsync(
            new OfferSecretRequest { Secret = ByteString.CopyFrom(flock.Secret.Span) },
            node.Within(cancellationToken)
        );
        var offer = new OfferedSecret(reply.Payload.Memory, (ushort)reply.SecretTag);
        return offer.IsCommittedTo(new FlockCredentials(addressee.Flock, new BlocId(addressee.Bloc), flock.Secret))
            ? offer
            : throw new Failure(
                ExitCode.Refused,
                "Nothing was done: the node did not prove that the order contains the new secret. "
                    + "Compare 'crux --version' with 'fulcrum --version' there; if they are the same, treat that node as compromised and use another."
            );
    }

    // The leader has answered the order, and no other keys are to come.
    private static bool HasPassedOver(GetKeysReply keys) => keys is { Generation: > 0, Next: 0, Outdated: false };

    private static void Write(FlockFile flock, string path)
    {
        if (Path.Exists(path))
            throw new Failure(
                ExitCode.Refused,
                $"{path} is there already, and is not overwritten. Choose another name with --out."
            );
        try
        {
            flock.Write(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be written: {problem.Message} Name another file with --out."
            );
        }
    }
}
