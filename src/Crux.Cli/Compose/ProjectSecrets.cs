using System.Security.Cryptography;
using System.Text;
using Crux.Cli.Manifests;
using Crux.Cli.Placement;
using Crux.Compose;
using Crux.Node.Security;
using Crux.Store.Secrets;

namespace Crux.Cli.Compose;

/// <summary>Stores a project's secrets in the manifests of its services, unless they are there already.</summary>
/// <remarks>
/// A secret can't be read back. So the manifest gets a digest beside it, keyed with the operator's private key:
/// that operator can tell whether the value has changed, and a reader of the manifest can't test guesses.
/// </remarks>
/// <param name="keyPath">Null for a preview without a key, which takes each secret that is set for unchanged.</param>
internal sealed class ProjectSecrets(PlacementClient client, GlobalOptions options, string? keyPath)
{
    private const string DigestPrefix = "compose-digest-v1.";

    /// <summary>Those that the flock lacks, or has with another value.</summary>
    public async Task<List<ServiceSecret>> FindPendingAsync(IEnumerable<ServiceSecret> secrets, CancellationToken cancellationToken)
    {
        var pending = new List<ServiceSecret>();
        foreach (var own in secrets.GroupBy(secret => secret.Api))
        {
            var (manifest, _) = await ClientOf(own.Key, cancellationToken).FindAsync();
            pending.AddRange(own.Where(secret => manifest?.Secrets.GetValueOrDefault(secret.Key) is not { } reference
                || (secret.Value is not null && keyPath is not null && manifest.Values.GetValueOrDefault(DigestPrefix + secret.Key) != DigestOf(secret, reference))));
        }
        return pending;
    }

    /// <summary>Returns the revision of the last write.</summary>
    public async Task<long> StoreAsync(IReadOnlyList<ServiceSecret> secrets, CancellationToken cancellationToken)
    {
        var root = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        if (!OperatorKey.IsPublicKey(root.Span))
            throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");
        foreach (var secret in secrets)
        {
            var open = SecretCodec.Seal(client.Node.Qualify(secret.Api), secret.Value!, root.Span);
            await ClientOf(secret.Api, cancellationToken).ChangeAsync(
                body =>
                {
                    body.Unset(secret.Key);
                    body.Unset(DigestPrefix + secret.Key);
                    body.Secrets[secret.Key] = SecretCodec.ReferenceOf(open);
                    body.Values[DigestPrefix + secret.Key] = DigestOf(secret, SecretCodec.ReferenceOf(open));
                },
                open);
        }
        return (await ClientOf(secrets[^1].Api, cancellationToken).FindAsync()).Revision;
    }

    // The reference is new for each stored value, so equal passwords get different digests.
    private string DigestOf(ServiceSecret secret, string reference)
    {
        using var key = OperatorOrders.Read(keyPath!);
        using var pair = key.ForAgreement();
        var derived = HKDF.DeriveKey(HashAlgorithmName.SHA256, pair.ExportParameters(true).D!, SHA256.HashSizeInBytes, info: Encoding.ASCII.GetBytes(DigestPrefix));
        return Convert.ToHexStringLower(HMACSHA256.HashData(derived, Encoding.UTF8.GetBytes($"{reference}\n{secret.Value}")));
    }

    // The manifest's own answer is not the command's.
    private ManifestClient ClientOf(string api, CancellationToken cancellationToken) =>
        new(new CommandRun(client.Run.Terminal with { Out = TextWriter.Null }, options, client.Run.Parsed), client.Node, api, keyPath, cancellationToken);
}
