using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Node.Systems;
using Crux.Pastiche.Holders;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Keys;

/// <summary>Finds the flock's endpoints. Group info only says whom to ask: each endpoint gives its public key itself, over TLS that is pinned to its node.</summary>
internal sealed class EndpointDirectory(NodeContext node, IGroupInfo info, FileNetwork network, S3Endpoint? own)
{
    private const string Prefix = "crux/s3/v1/endpoints/";

    /// <summary>The registration is repeated, because a restored store may lack it.</summary>
    private static readonly TimeSpan RegisterPeriod = TimeSpan.FromMinutes(1),
        RetryPause = TimeSpan.FromSeconds(2),
        AnswerLimit = TimeSpan.FromSeconds(10);

    public async Task RegisterAsync(CancellationToken stopping)
    {
        await info.WhenCreatedAsync(stopping);
        while (true)
        {
            var (key, value, pause) = (Prefix + network.SelfId, network.Self.ToByteArray(), RegisterPeriod);
            try
            {
                if ((await info.GetAsync(key, stopping))?.Value.Span.SequenceEqual(value) != true)
                    await info.CommitAsync(new([], [new InfoWrite(key, value)]), stopping);
            }
            catch (GroupInfoException)
            {
                pause = RetryPause;
            }
            await Task.Delay(pause, network.Time, stopping);
        }
    }

    public async Task<List<S3Endpoint>> ListAsync(CancellationToken cancellationToken)
    {
        var registered = (await info.ListAsync(Prefix, cancellationToken))
            .Entries.Select(entry => Records.TryParse(Holder.Parser, entry.Value.Span))
            .OfType<Holder>();
        // Some members are asked as well: an endpoint of a flock that was just sealed has not registered yet.
        var members = FileNetwork
            .LiveMembers(network.View.Current)
            .Take(S3Limits.MaxEndpoints)
            .Select(FileNetwork.HolderOf);
        List<S3Endpoint> found = own is null ? [] : [new S3Endpoint(own) { IsSelf = true }];
        foreach (
            var batch in registered
                .UnionBy(members, holder => holder.NodeId)
                .Where(holder => holder.NodeId != network.Self.NodeId)
                .Chunk(S3Limits.MaxEndpoints)
        )
        {
            if (found.Count < S3Limits.MaxEndpoints)
                found.AddRange(
                    (
                        await Task.WhenAll(batch.Select(holder => AskAsync(holder, cancellationToken)))
                    ).OfType<S3Endpoint>()
                );
        }
        return [.. found.Take(S3Limits.MaxEndpoints)];
    }

    private async Task<S3Endpoint?> AskAsync(Holder holder, CancellationToken cancellationToken)
    {
        try
        {
            if (await network.ResolveAsync(holder, cancellationToken) is not { } member)
                return null;
            var peer = new S3Peer.S3PeerClient(node.Peers.Connect(member));
            var answer = await peer.DescribeAsync(
                new S3Empty(),
                deadline: network.DeadlineIn(AnswerLimit),
                cancellationToken: cancellationToken
            );
            return P256Keys.IsPublicKey(answer.PublicKey.Span)
                ? new S3Endpoint(answer) { Node = member.Name, IsSelf = false }
                : null;
        }
        catch (Exception problem)
            when (PasticheFault.IsCallFailure(problem) && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
