using System.Collections.Concurrent;
using Crux.Ingress.Certificates;
using Crux.Store.Secrets;
using Grpc.Core;

namespace Crux.Ingress.Tables;

/// <summary>The private keys of certificates that an ingress node has fetched from the leader, by reference.</summary>
/// <remarks>One thread calls <see cref="FetchAsync"/>; any may read.</remarks>
internal sealed class KeyRing(SystemSecrets secrets, IngressTable? table)
{
    private readonly ConcurrentDictionary<string, string> _keys = new(
        TableRules
            .CertificatesIn(table)
            .DistinctBy(it => it.Stored.Reference)
            .ToDictionary(it => it.Stored.Reference, it => it.PrivateKey)
    );

    public IReadOnlyDictionary<string, string> Keys => _keys;

    /// <summary>Why a key is missing; null if none is.</summary>
    public string? Problem { get; private set; }

    /// <summary>Fetches the missing keys, and forgets those that no record names. Returns whether it has got any.</summary>
    public async Task<bool> FetchAsync(IngressRecords records, CancellationToken cancellationToken)
    {
        var wanted = records
            .Certificates.Values.Prepend(records.Authority)
            .OfType<StoredCertificate>()
            .DistinctBy(it => it.Reference)
            .ToDictionary(it => it.Reference);
        foreach (var unused in _keys.Keys.Where(reference => !wanted.ContainsKey(reference)))
            _keys.TryRemove(unused, out _);
        var missing = wanted.Keys.Where(reference => !_keys.ContainsKey(reference)).ToArray();
        string? problem = null;
        // One lost key refuses its whole call. In a random order, the others get through in time.
        Random.Shared.Shuffle(missing);
        foreach (
            var references in missing
                .Chunk(Problem is null ? SystemSecrets.MaxPerRead : 1)
                .Take(SystemSecrets.MaxPerRead)
        )
        {
            try
            {
                foreach (var (reference, key) in await secrets.ReadAsync(references, cancellationToken))
                {
                    if (PemCertificate.Fits(wanted[reference].Chain, key))
                        _keys[reference] = key;
                    else
                        problem = "A stored certificate does not fit its key.";
                }
            }
            catch (RpcException failure)
            {
                problem = failure.Status.Detail;
            }
        }
        Problem = problem;
        return missing.Any(_keys.ContainsKey);
    }
}
