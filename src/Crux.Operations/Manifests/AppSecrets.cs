using Crux.Documents;
using Crux.Store.Secrets;

namespace Crux.Operations.Manifests;

/// <summary>Sets the secrets of applications, and who may read them.</summary>
public static class AppSecrets
{
    /// <summary>It connects the session after reading the secret, so that slow input does not count against the timeout.</summary>
    public static async Task<Outcome<ManifestChangeJson>> SetAsync(
        Session session,
        SecretEntry entry,
        CancellationToken cancellationToken
    )
    {
        var (key, text) = (entry.Key, await entry.ReadAsync(session.Caller, cancellationToken));
        await session.ConnectAsync(cancellationToken);
        var client = new ManifestClient(session, entry.App, cancellationToken);
        var root = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        var secret = P256Keys.IsPublicKey(root.Span)
            ? SecretCodec.Seal(client.Node.Qualify(client.App), text, root.Span)
            : throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");
        var wasPlain = false;
        var change = await client.ChangeAsync(
            body =>
            {
                wasPlain = body.Values.Keys.Contains(key, ManifestRules.KeyComparer);
                body.Unset(key);
                body.Secrets[key] = SecretCodec.ReferenceOf(secret);
            },
            [secret]
        );
        if (wasPlain)
            session.Warn(
                $"'{key}' was a plain value, which stays readable in the history and in backups. Use a new value for the secret."
            );
        return change;
    }

    public static async Task<Outcome<ManifestChangeJson>> AllowAsync(
        Session session,
        SecretReaders request,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, request.App, cancellationToken);
        var (named, readers) = (request.Nodes, request.Services);
        var (isAll, removes, isForced) = (request.IsAll, request.Removes, request.IsForced);
        if (new[] { isAll, named.Length > 0, readers.Length > 0 }.Count(isGiven => isGiven) != 1)
            throw new Failure(
                ExitCode.Usage,
                "Give either nodes or --all, or else --service. 'crux manifest get APP' shows who is allowed."
            );
        if (isForced && !(removes && readers.Length > 0))
            throw new Failure(ExitCode.Usage, "--force is only for --service with --remove.");
        if (readers.Length > 0)
            return await ShareAsync(session, client, readers, removes, isForced);
        string[] ids = isAll
            ? [ManifestRules.AllNodes]
            : [.. (await NodeNames.FindAsync(client.Node, named, cancellationToken)).Select(id => id.ToString())];
        return await client.ChangeAsync(body =>
        {
            if (removes && !isAll && body.AllowedNodes.Contains(ManifestRules.AllNodes))
                throw new Failure(
                    ExitCode.Refused,
                    "All nodes are allowed. Withdraw that with --remove --all, then name those that stay."
                );
            string[] allowed =
                !removes ? [.. body.AllowedNodes.Union(ids)]
                : isAll ? []
                : [.. body.AllowedNodes.Except(ids)];
            body.AllowedNodes.Clear();
            body.AllowedNodes.AddRange(allowed);
        });
    }

    private static async Task<ManifestChangeJson> ShareAsync(
        Session session,
        ManifestClient client,
        string[] readers,
        bool removes,
        bool isForced
    )
    {
        if (readers.FirstOrDefault(name => !IsApi(name)) is { } other)
            throw new Failure(
                ExitCode.Usage,
                $"'{other}' is not an api of the same horde. Write the name of its 'run' statement, such as shop1."
            );
        var names = readers.Select(client.Node.Qualify).ToList();
        var change = await client.ChangeAsync(
            body =>
                body.SetAllowedServices(
                    removes ? body.AllowedServices.Except(names) : body.AllowedServices.Union(names)
                ),
            isForced: isForced
        );
        if (isForced)
        {
            session.Warn(
                $"Running instances keep the secrets that they have, so set those anew. While a list of {string.Join(" or ", readers)} "
                    + $"reads a secret of {client.App}, no new instance of it starts, also not after a reboot or the loss of a node."
            );
        }
        return change;

        static bool IsApi(string name) =>
            NameRules.Holds(name)
            && !name.Contains("--", StringComparison.Ordinal)
            && !InstanceName.TryParse(name, out _, out _);
    }
}
