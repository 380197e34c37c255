using System.Security.Cryptography;
using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Machines.Flock.Authority;

namespace Crux.Operations.History;

/// <summary>Checks the signatures of revisions before they are signed again. Otherwise a node could make one up, and have this key sign it.</summary>
internal sealed class RevisionProof(NodeConnection node, Signatures signatures)
{
    /// <param name="former">A key that has just lost its role, and whose documents count here; null for none.</param>
    public static async Task<RevisionProof> OpenAsync(
        NodeConnection node,
        string keyPath,
        string? former,
        CancellationToken cancellationToken
    )
    {
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        var flock = scrutiny.Claimed.Reply;
        return new(node, new($"{flock.Bloc}/{flock.Flock}", RoleOf, node.Hordes));

        OperatorRole RoleOf(Id128 key) =>
            $"{key}" == former
                ? OperatorRole.Operate
                : SignerRoles.Prove(scrutiny, keyPath, node.Believed, key, "applied this revision");
    }

    /// <param name="manifests">Those that will be signed again, by service without the horde.</param>
    /// <param name="review">The command that shows what would be signed.</param>
    /// <exception cref="Failure">No present operator has signed all of it, and the operator does not believe the node.</exception>
    public void Demand(Revision revision, IEnumerable<KeyValuePair<string, Manifest>> manifests, string review)
    {
        var own = manifests.Select(it => (App: node.Qualify(it.Key), Document: new Document(it.Value.Raw))).ToList();
        var problems = revision
            .Artifacts.Select(signatures.CheckArtifact)
            .Concat(own.Select(it => signatures.CheckManifest(it.Document, it.App)))
            .Prepend(signatures.CheckList(revision.List!.List));
        if (problems.FirstOrDefault(it => it is not null) is not { } problem)
            return;
        var documents = revision.Artifacts.Prepend(revision.List).Concat(own.Select(it => it.Document));
        new Doubt(
            $"revision {revision.Entry.Number} can't be verified, because {problem}. Review it with '{review}' on a node that you trust.",
            Id128.Read(SHA256.HashData([.. documents.SelectMany(document => document.Bytes)]))
        ).Raise(node.Believed);
    }
}
