using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store.Manifests;
using Crux.Store.Wire;

namespace Crux.Store.Secrets;

/// <summary>The secrets of one of a node's own systems. They are stored and delivered like those of a manifest.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="app">A name that no service can have. <see cref="ManifestSystem.RunsApplication"/> says which nodes get its secrets.</param>
public sealed class SystemSecrets(NodeContext node, ManifestSystem manifests, string app)
{
    /// <summary>The most secrets that one call reads. A leader of the last release serves no more.</summary>
    public const int MaxPerRead = 320;

    /// <summary>The nodes that have the keys of all secrets on their disks.</summary>
    public static IEnumerable<NodeId> HoldersIn(GroupSnapshot view) => KeyHolderDriver.HoldersIn(view);

    /// <summary>Encrypts a text and gives its key to the voters. The caller commits the write together with what holds the reference.</summary>
    /// <exception cref="SecretException">The leader or most voters are away.</exception>
    public async Task<(string Reference, InfoWrite Write)> SealAsync(string text, CancellationToken cancellationToken)
    {
        var secret = SecretCodec.Seal(app, text, node.Operators.RootKey.Span);
        await manifests.Holder.DepositAsync(new SecretKeys { Keys = { secret.Key } }, cancellationToken);
        var reference = SecretCodec.ReferenceOf(secret);
        return (reference, new(ManifestKeys.SecretsOf(app) + reference, secret.Envelope.ToByteArray()));
    }

    /// <summary>The write that deletes a secret.</summary>
    public InfoWrite Delete(string reference) => new(ManifestKeys.SecretsOf(app) + reference, null);

    /// <summary>The texts by their references.</summary>
    /// <exception cref="SecretException">One of them can't be read now.</exception>
    public Task<Dictionary<string, string>> ReadAsync(
        IEnumerable<string> references,
        CancellationToken cancellationToken
    ) => manifests.Delivery.ReadAsync(app, references, cancellationToken);
}
