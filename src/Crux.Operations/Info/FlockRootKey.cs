using Crux.Node.Security;

namespace Crux.Operations.Info;

/// <summary>Reads the key of an operation that only the root key may do.</summary>
internal static class FlockRootKey
{
    /// <exception cref="Failure">The key is not the flock's root key.</exception>
    public static async Task<OperatorKey> ReadAsync(
        NodeConnection node,
        string path,
        CancellationToken cancellationToken
    )
    {
        var root = (await node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        var key = OperatorOrders.Read(path);
        if (root.Span.SequenceEqual(key.PublicKey))
            return key;
        key.Dispose();
        throw new Failure(
            ExitCode.Refused,
            $"This needs the flock's root key, and {path} is another key. Give the NAME.operator file that 'crux secret new' made."
        );
    }
}
