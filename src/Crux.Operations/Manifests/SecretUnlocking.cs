using Crux.Documents;
using Crux.Node.Security;
using Crux.Operations.Info;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Manifests;

/// <summary>Gives the voters the keys of all secrets again.</summary>
public static class SecretUnlocking
{
    public static async Task<Outcome<UnlockJson>> RunAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        using var root = await FlockRootKey.ReadAsync(node, session.KeyPath, cancellationToken);
        var stored = await new Store.Wire.Info.InfoClient(node.Invoker).ListAllAsync(
            ManifestKeys.Secrets,
            node.WithinElection(cancellationToken)
        );
        var result = await GiveKeysAsync(node, root, stored.Items, cancellationToken);
        session.Warn(WarningOf(result));
        return new(result, result.Unlocked == result.Stored ? ExitCode.Ok : ExitCode.No);
    }

    /// <summary>Recovers the keys of the secrets among <paramref name="items"/>, and gives them to the flock.</summary>
    public static async Task<UnlockJson> GiveKeysAsync(
        NodeConnection node,
        OperatorKey root,
        IEnumerable<Item> items,
        CancellationToken cancellationToken
    )
    {
        var stored = items.Where(item => item.Key.StartsWith(ManifestKeys.Secrets, StringComparison.Ordinal)).ToList();
        var keys = new SecretKeys
        {
            Keys = { stored.Select(item => SecretCodec.RecoverKey(item.Value.Span, root)).OfType<ByteString>() },
        };
        if (keys.Keys.Count > 0)
            await new ManifestAdmin.ManifestAdminClient(node.Invoker).UnlockAsync(
                keys,
                node.WithinElection(cancellationToken)
            );
        return new UnlockJson(stored.Count, keys.Keys.Count);
    }

    public static string WarningOf(UnlockJson result) =>
        result.Unlocked == result.Stored
            ? ""
            : $"{result.Stored - result.Unlocked} of the secrets were not encrypted for this key. Set them again with 'crux secret set'.";
}
