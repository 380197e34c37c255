using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Keys;
using Grpc.Core;

namespace Crux.Operations.S3;

/// <summary>Lists the flock's S3 endpoints, and makes, lists and removes their keys.</summary>
public static class S3Access
{
    public static async Task<Outcome<S3EndpointsJson>> ListEndpointsAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await new S3Desk.S3DeskClient(node.Invoker).ListEndpointsAsync(
            new S3Empty(),
            node.WithinElection(cancellationToken)
        );
        var endpoints = reply
            .Endpoints.Select(it => new S3EndpointsJson.Endpoint(it.Node, it.Url))
            .OrderBy(it => it.Node, NaturalOrder.Instance)
            .ToList();
        if (endpoints.Count == 0)
            throw new Failure(ExitCode.No, KeyIssuer.NoEndpoint);
        return new S3EndpointsJson(endpoints);
    }

    public static async Task<Outcome<S3KeyJson>> CreateKeyAsync(
        Session session,
        NewS3Key key,
        CancellationToken cancellationToken
    )
    {
        using var own = OperatorOrders.Read(session.KeyPath);
        return await new KeyIssuer(session.Node, own, cancellationToken).CreateAsync(
            key.Name,
            key.Apis,
            key.IsReadOnly,
            key.Nodes
        );
    }

    public static async Task<Outcome<S3KeyJson>> ShareKeyAsync(
        Session session,
        S3KeySharing sharing,
        CancellationToken cancellationToken
    )
    {
        using var own = OperatorOrders.Read(session.KeyPath);
        return await new KeyIssuer(session.Node, own, cancellationToken).ShareAsync(sharing.Name, sharing.Nodes);
    }

    public static async Task<Outcome<S3KeyJson.Listing>> ListKeysAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await new S3Desk.S3DeskClient(node.Invoker).ListKeysAsync(
            new S3Empty(),
            node.WithinElection(cancellationToken)
        );
        var found = reply
            .Keys.SelectMany(signed =>
                KeyFormat.TryRead(signed.Document.Memory, out var _, out var key)
                    ? new[] { (Key: S3KeyJson.Of(key), signed.Problem) }
                    : []
            )
            .ToList();
        var keys = found.Select(it => it.Key).OrderBy(key => key.Name, NaturalOrder.Instance).ToList();

        foreach (var (key, problem) in found.Where(it => it.Problem.Length > 0))
            session.Warn(
                $"The key {key.Name} is not accepted: {problem}. Run 'crux s3 key rm {key.Name}', and make a new one."
            );
        return new S3KeyJson.Listing(keys);
    }

    public static async Task<Outcome<S3KeyJson.Removal>> RemoveKeyAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        try
        {
            await new S3Desk.S3DeskClient(node.Invoker).RemoveKeyAsync(
                new KeyName { Name = name },
                node.WithinElection(cancellationToken)
            );
            return new S3KeyJson.Removal(name);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.NotFound)
        {
            throw new Failure(ExitCode.No, problem.Status.Detail);
        }
    }
}
