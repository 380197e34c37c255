using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store.Manifests;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Secrets;

/// <summary>Both ends of reading secrets: a node asks and checks the answer, and the flock's leader decides.</summary>
internal sealed class SecretDelivery(NodeContext node, IGroupInfo info, ManifestPeers peers, KeyHolderDriver holder)
{
    /// <summary>Beyond this many secrets in memory, the oldest is dropped and must be read again.</summary>
    private const int MaxCached = 1024;

    // Tasks, so that processes that start together share one call. Whether the node was allowed by name is part of the key, so that a withdrawal counts.
    private readonly OrderedDictionary<
        (string App, string Reference, bool IsAllowed),
        Task<Dictionary<string, string>>
    > _cache = [];

    public Func<NodeId, string, bool> RunsApplication { get; set; } = (_, _) => false;

    public Func<NodeId, string, string, bool> LendsSecret { get; set; } = (_, _, _) => false;

    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(
        Manifest manifest,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    )
    {
        var references = ReferencesOf(manifest, names);
        var fetches = Begin(manifest.App, [.. references.Values.Distinct()], manifest.Allows(node.Facts.Id));
        var texts = new Dictionary<string, string>(ManifestRules.KeyComparer);
        foreach (var (name, reference) in references)
            texts[name] = (await fetches[reference].WaitAsync(cancellationToken))[reference];
        return texts;
    }

    /// <summary>For another service. It does not use the cache, so that a withdrawal counts at the next start.</summary>
    public async Task<IReadOnlyDictionary<string, string>> ReadForAsync(
        string reader,
        Manifest manifest,
        IEnumerable<string> names,
        CancellationToken cancellationToken
    )
    {
        var references = ReferencesOf(manifest, names);
        var request = new SecretRequest
        {
            App = manifest.App,
            Reader = reader,
            References = { references.Values.Distinct() },
        };
        var texts = await FetchAsync(request).WaitAsync(cancellationToken);
        return references.ToDictionary(it => it.Key, it => texts[it.Value], ManifestRules.KeyComparer);
    }

    /// <summary>The texts of secrets that no manifest names, by their references.</summary>
    public Task<Dictionary<string, string>> ReadAsync(
        string app,
        IEnumerable<string> references,
        CancellationToken cancellationToken
    ) => FetchAsync(new SecretRequest { App = app, References = { references } }).WaitAsync(cancellationToken);

    /// <summary>The leader's side.</summary>
    public async Task<SecretReply> ServeAsync(NodeId asker, SecretRequest request, CancellationToken cancellationToken)
    {
        peers.DemandLeadership();
        var app = request.App;
        if (!NameRules.Holds(app) || request.References.Count > ManifestRules.MaxSecrets)
            throw new SecretException("The request for secrets is malformed.");
        if (request.Reader.Length > 0)
        {
            await DemandSharedAsync(asker, app, request.Reader, cancellationToken);
        }
        else if (
            !RunsApplication(asker, app)
            && !IsLent(asker, request)
            && (await FindSignedAsync(app, cancellationToken))?.Allows(asker) != true
        )
        {
            var name = node.View.Current.Find(asker)?.Name ?? asker.ToString();
            throw new SecretException(
                $"Node {name} does not get the secrets of {app}, because no list places it there. If you start it yourself, run 'crux secret allow {app} {name}'."
            );
        }
        var prefix = ManifestKeys.SecretsOf(app);
        var stored = (await info.ListAsync(prefix, cancellationToken)).Entries.ToDictionary(
            entry => entry.Key[prefix.Length..],
            entry => entry.Value
        );
        var ids = request
            .References.Distinct()
            .ToDictionary(
                reference => reference,
                reference => SecretCodec.Read(stored.GetValueOrDefault(reference).Span)?.KeyId ?? throw Unusable(app)
            );
        var keys = await holder.FetchAsync(ids.Values, cancellationToken);
        var reply = new SecretReply();
        foreach (var (reference, id) in ids)
        {
            var key = keys.GetValueOrDefault(id)
                ?? throw new SecretException(
                    $"No voter has the key of a secret of {app}. Run 'crux secret unlock' with the root operator key."
                );
            var secret = new OpenSecret { Envelope = ByteString.CopyFrom(stored[reference].Span), Key = key };
            // Any member can copy another application's secret under this prefix. It does not open under this name.
            reply.Secrets[reference] = SecretCodec.Open(app, reference, secret) is null ? throw Unusable(app) : secret;
        }
        return reply;
    }

    private static SecretException Unusable(string app) =>
        new($"A secret of {app} is no longer stored, or was altered. Set it again with 'crux secret set'.");

    private static Dictionary<string, string> ReferencesOf(Manifest manifest, IEnumerable<string> names) =>
        names
            .Distinct(ManifestRules.KeyComparer)
            .ToDictionary(
                name => name,
                name =>
                    manifest.Secrets.GetValueOrDefault(name)
                    ?? throw new SecretException(
                        $"{manifest.App} has no secret '{name}'. Run 'crux secret set {manifest.App} {name}'."
                    )
            );

    private bool IsLent(NodeId asker, SecretRequest request) =>
        request.References.Count > 0 && request.References.All(it => LendsSecret(asker, request.App, it));

    // The present manifest decides, because the asker may hold an earlier one that still has the permission.
    private async Task DemandSharedAsync(NodeId asker, string app, string reader, CancellationToken cancellationToken)
    {
        if (!NameRules.Holds(reader) || !RunsApplication(asker, reader))
            throw new SecretException(
                $"This node does not get the secrets of {app}, because no list places their reader there."
            );
        if ((await FindSignedAsync(app, cancellationToken))?.IsSharedWith(reader) != true)
            throw new SecretException(
                $"{reader} may not read the secrets of {app}. Run 'crux secret allow {app} --service {reader}'."
            );
    }

    /// <summary>The present manifest; null unless a present operator has signed it.</summary>
    private async Task<Manifest?> FindSignedAsync(string app, CancellationToken cancellationToken)
    {
        if (
            await info.GetAsync(ManifestKeys.Current + app, cancellationToken) is not { } entry
            || !Manifest.TryRead(entry.Value, out var manifest)
        )
            return null;
        var roles = await node.Operators.RolesAboutAsync(app, cancellationToken);
        return manifest.FindProblem(app, node.Facts.FlockId, roles) is null ? manifest : null;
    }

    private Dictionary<string, Task<Dictionary<string, string>>> Begin(
        string app,
        List<string> references,
        bool isAllowed
    )
    {
        lock (_cache)
        {
            var lacking = references.FindAll(reference =>
                !_cache.TryGetValue((app, reference, isAllowed), out var known) || known.IsFaulted || known.IsCanceled
            );
            if (lacking.Count > 0)
            {
                var fetch = Task.Run(() => FetchAsync(new SecretRequest { App = app, References = { lacking } }));
                lacking.ForEach(reference => _cache[(app, reference, isAllowed)] = fetch);
            }
            var fetches = references.ToDictionary(
                reference => reference,
                reference => _cache[(app, reference, isAllowed)]
            );
            while (_cache.Count > MaxCached)
                _cache.RemoveAt(0);
            return fetches;
        }
    }

    private async Task<Dictionary<string, string>> FetchAsync(SecretRequest request)
    {
        try
        {
            var reply = await (
                peers.Leader is var leader && leader == node.Facts.Id
                    ? ServeAsync(leader, request, CancellationToken.None)
                    : peers.CallAsync(
                        leader,
                        (client, call) => client.ReadSecretsAsync(request, call),
                        ManifestPeers.LeaderLimit,
                        CancellationToken.None
                    )
            );
            return request.References.ToDictionary(
                reference => reference,
                reference =>
                    SecretCodec.Open(request.App, reference, reply.Secrets.GetValueOrDefault(reference) ?? new())
                    ?? throw Unusable(request.App)
            );
        }
        catch (GroupInfoException problem)
        {
            throw new SecretException(problem.Message);
        }
    }
}
