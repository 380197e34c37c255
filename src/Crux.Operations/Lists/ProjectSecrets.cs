using System.Security.Cryptography;
using System.Text;
using Crux.Compose;
using Crux.Documents;
using Crux.Operations.Manifests;
using Crux.Operations.Services;
using Crux.Store.Secrets;

namespace Crux.Operations.Lists;

/// <summary>Stores a project's secrets in the manifests of its services, unless they are there already.</summary>
/// <remarks>
/// A secret can't be read back. So the manifest gets a digest beside it, keyed with the operator's private key:
/// that operator can tell whether the value has changed, and a reader of the manifest can't test guesses.
/// </remarks>
/// <param name="keyPath">Null for a preview without a key, which takes each secret that is set for unchanged.</param>
internal sealed class ProjectSecrets(PlacementClient client, string? keyPath)
{
    private const string DigestPrefix = "compose-digest-v1.";

    /// <summary>So many of the largest secrets fit into one transaction, also of etcd.</summary>
    private const int MaxInChange = 32;

    private byte[] DigestKey => field ??= DeriveDigestKey();

    /// <summary>Those that the flock lacks, or has with another value.</summary>
    public async Task<List<ServiceSecret>> FindPendingAsync(
        IEnumerable<ServiceSecret> secrets,
        CancellationToken cancellationToken
    )
    {
        var pending = new List<ServiceSecret>();
        foreach (var own in secrets.GroupBy(secret => secret.Api))
        {
            var (manifest, _) = await ClientOf(own.Key, cancellationToken).FindAsync();
            pending.AddRange(
                own.Where(secret =>
                    manifest?.Secrets.GetValueOrDefault(secret.Key) is not { } reference
                    || (
                        secret.Value is not null
                        && keyPath is not null
                        && manifest.Values.GetValueOrDefault(DigestPrefix + secret.Key) != DigestOf(secret, reference)
                    )
                )
            );
        }
        return pending;
    }

    /// <summary>Ends the command if a secret that the flock holds would become empty or a default, as when <c>.env</c> is missing.</summary>
    public async Task DemandNoneLostAsync(
        ProjectList list,
        List<ServiceSecret> pending,
        ProjectState state,
        CancellationToken cancellationToken
    )
    {
        var messages = list.Variables.FindLostSince(state.Source).ToList();
        foreach (var own in list.MissingVariables.GroupBy(unset => unset.Api))
        {
            var (manifest, _) = await ClientOf(own.Key, cancellationToken).FindAsync();
            var unchanged = list
                .Translation.Secrets.Except(pending)
                .Where(it => it.Api == own.Key)
                .Select(it => it.Key);
            var changed = (manifest?.Secrets.Keys ?? []).Except(unchanged).ToList();

            // The manifest also keeps secrets that the service has stopped reading.
            if (state.Stored.Applied?.Services.FirstOrDefault(it => it.Name == own.Key) is { } running)
                changed.RemoveAll(key =>
                    !running.Lines.Any(line => line.Contains($"${{secret.{key}}}", StringComparison.Ordinal))
                );
            var dropped = changed.Except(pending.Where(it => it.Api == own.Key).Select(it => it.Key));
            foreach (var unset in own)
            {
                if (
                    (unset.Key is null ? dropped.FirstOrDefault() : changed.Find(key => key == unset.Key))
                    is not { } lost
                )
                    continue;
                var text =
                    $"{unset.What}, so the service would lose the value of {lost} that the flock holds. "
                    + "Bring .env or that file along. If the change is meant, set the variable or create the file, even if empty.";
                messages.Add(new(MessageKind.Error, unset.Place, unset.Service, "secret would be lost", text));
            }
        }
        ProjectReport.Demand(client.Session, list.Translation with { Messages = [.. messages.Distinct()] });
    }

    /// <summary>Returns the revision of the last write.</summary>
    public async Task<long> StoreAsync(IReadOnlyList<ServiceSecret> secrets, CancellationToken cancellationToken)
    {
        var root = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        if (!P256Keys.IsPublicKey(root.Span))
            throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");
        foreach (var batch in secrets.GroupBy(secret => secret.Api).SelectMany(own => own.Chunk(MaxInChange)))
        {
            var api = batch[0].Api;
            var opened = batch
                .Select(secret => SecretCodec.Seal(client.Node.Qualify(api), secret.Value!, root.Span))
                .ToList();
            await ClientOf(api, cancellationToken).ChangeAsync(Edit, opened);

            void Edit(ManifestBody body)
            {
                foreach (var (secret, reference) in batch.Zip(opened.Select(SecretCodec.ReferenceOf)))
                {
                    body.Unset(secret.Key);
                    body.Unset(DigestPrefix + secret.Key);
                    body.Secrets[secret.Key] = reference;
                    body.Values[DigestPrefix + secret.Key] = DigestOf(secret, reference);
                }
            }
        }
        return (await ClientOf(secrets[^1].Api, cancellationToken).FindAsync()).Revision;
    }

    // The reference is new for each stored value, so equal passwords get different digests.
    private string DigestOf(ServiceSecret secret, string reference) =>
        Convert.ToHexStringLower(
            HMACSHA256.HashData(DigestKey, Encoding.UTF8.GetBytes($"{reference}\n{secret.Value}"))
        );

    private byte[] DeriveDigestKey()
    {
        using var key = OperatorOrders.Read(keyPath!);
        using var pair = key.ForAgreement();
        return HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            pair.ExportParameters(true).D!,
            SHA256.HashSizeInBytes,
            info: Encoding.ASCII.GetBytes(DigestPrefix)
        );
    }

    private ManifestClient ClientOf(string api, CancellationToken cancellationToken) =>
        new(client.Session, client.Node, api, keyPath, cancellationToken);
}
