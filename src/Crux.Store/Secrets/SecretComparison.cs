using System.Security.Cryptography;
using Crux.Contracts;
using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store.Manifests;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Secrets;

/// <summary>Both ends of comparing secrets with an operator's values: a node asks, and the flock's leader opens the secrets.</summary>
/// <remarks>The answer confirms a guess. So only a key that could read the secret anyway, by deploying its service, may ask.</remarks>
internal sealed class SecretComparison(NodeContext node, IGroupInfo info, ManifestPeers peers, KeyHolderDriver holder)
{
    /// <summary>More are refused. A flock has no more secrets than this.</summary>
    private const int MaxCandidates = SecretKeyStore.MaxKeys;

    private const int MaxReadsAtOnce = 16;

    public Task<SecretMatches> AskAsync(SignedCandidates request, CancellationToken cancellationToken) =>
        peers.Leader is var leader && leader == node.Facts.Id
            ? ServeAsync(request, cancellationToken)
            : peers.CallAsync(
                leader,
                (client, call) => client.CompareSecretsAsync(request, call),
                ManifestPeers.LeaderLimit,
                cancellationToken
            );

    /// <summary>The leader's side.</summary>
    public async Task<SecretMatches> ServeAsync(SignedCandidates request, CancellationToken cancellationToken)
    {
        peers.DemandLeadership();
        var candidates = await CheckAsync(request, cancellationToken);
        List<ReadOnlyMemory<byte>> envelopes = [];
        foreach (var some in candidates.Chunk(MaxReadsAtOnce))
            envelopes.AddRange(await Task.WhenAll(some.Select(it => ReadAsync(it, cancellationToken))));
        var ids = envelopes.ConvertAll(envelope => SecretCodec.Read(envelope.Span)?.KeyId ?? ByteString.Empty);
        var keys = await holder.FetchAsync(ids.Where(id => !id.IsEmpty), cancellationToken);

        var reply = new SecretMatches();
        foreach (var (candidate, envelope, id) in candidates.Zip(envelopes, ids))
        {
            var secret = new OpenSecret
            {
                Envelope = UnsafeByteOperations.UnsafeWrap(envelope),
                Key = keys.GetValueOrDefault(id, ByteString.Empty),
            };
            reply.Matches.Add(Matches(candidate, secret));
        }
        return reply;
    }

    private static bool Matches(SecretCandidate candidate, OpenSecret secret) =>
        SecretCodec.Open(candidate.App, candidate.Reference, secret) is { } text
        && CryptographicOperations.FixedTimeEquals(
            SecretCodec.DigestOf(candidate.Reference, text).Span,
            candidate.Digest.Span
        );

    private async Task<IReadOnlyList<SecretCandidate>> CheckAsync(
        SignedCandidates request,
        CancellationToken cancellationToken
    )
    {
        if (
            !SignedDocument.TryRead(request.Document.Memory, out var document)
            || SecretCandidates.Parser.TryParse(document.Body.Span)?.Candidates
                is not { Count: <= MaxCandidates } candidates
            || candidates.Any(it => !NameRules.Holds(it.App))
        )
            throw new SecretException("The request to compare secrets is malformed.");
        foreach (var app in candidates.Select(it => it.App).DistinctBy(HordeNames.HordeOf))
        {
            var roles = await node.Operators.RolesAboutAsync(app, cancellationToken);
            if (document.FindProblem(SecretCodec.CandidatesKind, node.Facts.FlockId, roles) is { } problem)
                throw new SecretException(
                    $"The request to compare secrets is refused: {problem}. See 'crux operator list'."
                );
        }
        return candidates;
    }

    // Empty if it is not stored.
    private async Task<ReadOnlyMemory<byte>> ReadAsync(
        SecretCandidate candidate,
        CancellationToken cancellationToken
    ) =>
        (await info.GetAsync(ManifestKeys.SecretsOf(candidate.App) + candidate.Reference, cancellationToken))?.Value
        ?? default;
}
