using Crux.Documents;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Manifests;

/// <summary>Asks the flock's leader whether secrets have these values. A secret can't be read back.</summary>
internal static class SecretComparison
{
    /// <summary>One answer for each secret, in their order.</summary>
    public static async Task<List<bool>> MatchAsync(
        NodeConnection node,
        string keyPath,
        IReadOnlyList<(string App, string Reference, string Value)> secrets,
        CancellationToken cancellationToken
    )
    {
        if (secrets.Count == 0)
            return [];
        var candidates = secrets.Select(secret => new SecretCandidate
        {
            App = node.Qualify(secret.App),
            Reference = secret.Reference,
            Digest = SecretCodec.DigestOf(secret.Reference, secret.Value),
        });
        using var key = OperatorOrders.Read(keyPath);
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        var body = new SecretCandidates { Candidates = { candidates } }.ToByteArray();
        var document = SignedDocument.Sign(key.Signer, SecretCodec.CandidatesKind, $"{flock.Bloc}/{flock.Flock}", body);
        var reply = await new ManifestAdmin.ManifestAdminClient(node.Invoker).CompareAsync(
            new() { Document = ByteString.CopyFrom(document) },
            node.WithinElection(cancellationToken)
        );
        return [.. secrets.Select((_, index) => reply.Matches.ElementAtOrDefault(index))];
    }
}
