using System.Collections.Concurrent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Grpc.Core;

namespace Crux.Ingress.Tables;

/// <summary>The secrets of <c>password</c> lines that an ingress node has fetched from the leader.</summary>
/// <remarks>One thread calls <see cref="FetchAsync"/>, and another <see cref="Fill"/>.</remarks>
/// <param name="stored">The table on the node's disk.</param>
internal sealed class PasswordRing(NodeContext node, ManifestSystem manifests, IngressTable? stored)
{
    private readonly ConcurrentDictionary<(string Owner, string Reference), string> _texts = new(
        PasswordsIn(stored).Where(it => it.HasUsers).DistinctBy(KeyOf).ToDictionary(KeyOf, it => it.Users)
    );

    /// <summary>Why the last secret could not be read; null if all could.</summary>
    public string? Problem { get; private set; }

    /// <summary>For the leader: whether a route names this secret. An ingress node gets no other secret of a service.</summary>
    public static bool IsNamed(Catalog catalog, string owner, string reference) =>
        catalog
            .Services.Values.SelectMany(versions => versions.Runnable.Append(versions.Requested))
            .Any(service =>
                service.PasswordSecrets.Any(name =>
                    SecretName.Of(name, service.Name).Owner == owner && service.ReferenceOf(name) == reference
                )
                // Any member can write a list that names a secret.
                && catalog.Signatures.CheckService(service) is null
            );

    /// <summary>Gives the routes of a new table the secrets that it has.</summary>
    public void Fill(IngressTable table)
    {
        for (var place = 0; place < table.Routes.Count; place++)
        {
            if (table.Routes[place].Options?.Guards?.Password is not { HasUsers: false } password)
                continue;
            if (!_texts.TryGetValue(KeyOf(password), out var text))
                continue;
            // The table that is being served may have the same route.
            table.Routes[place] = table.Routes[place].Clone();
            table.Routes[place].Options.Guards.Password.Users = text;
        }
    }

    /// <summary>Fetches what the table lacks, and forgets what it does not name. Returns whether it has got any.</summary>
    public async Task<bool> FetchAsync(IngressTable? table, CancellationToken cancellationToken)
    {
        var wanted = PasswordsIn(table).Where(it => it.Reference.Length > 0).Select(KeyOf).ToHashSet();
        foreach (var unused in _texts.Keys.Where(key => !wanted.Contains(key)))
            _texts.TryRemove(unused, out _);
        var missing = wanted.Where(key => !_texts.ContainsKey(key)).ToList();
        string? problem = null;
        foreach (var (owner, reference) in missing)
        {
            try
            {
                var texts = await new SystemSecrets(node, manifests, owner).ReadAsync([reference], cancellationToken);
                _texts[(owner, reference)] = texts[reference];
            }
            catch (RpcException failure)
            {
                problem = failure.Status.Detail;
            }
        }
        Problem = problem;
        return missing.Exists(_texts.ContainsKey);
    }

    private static (string, string) KeyOf(TablePassword password) => (password.Owner, password.Reference);

    private static IEnumerable<TablePassword> PasswordsIn(IngressTable? table) =>
        (table?.Routes ?? []).Select(route => route.Options?.Guards?.Password).OfType<TablePassword>();
}
