using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Scheduling;
using Crux.Store.Manifests;

namespace Crux.Placement.Dean;

/// <summary>Gives the instances of the node's share their secrets: from the leader at the first start, and from the disk at later ones.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ShareSecrets(NodeContext node, ManifestSystem manifests, PlacementReporter reporter)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly KeptSecretStore _store = new(node.FlockDirectory);

    /// <summary>Erases the secrets of the instances that are no longer in the share.</summary>
    public void Follow(StoredShare? share) => Report(_store.Retain(share?.Assignments.Select(it => it.Spec) ?? []));

    /// <summary>By their names in the spec.</summary>
    /// <exception cref="SecretException">One of them can't be read now.</exception>
    public async Task<Dictionary<string, string>> ReadAsync(
        StoredShare share,
        StoredAssignment stored,
        CancellationToken cancellationToken
    )
    {
        if (_store.Read(stored.Spec) is { } kept)
            return kept;
        var texts = await InstanceSecrets.ReadAsync(manifests, share, stored, cancellationToken);
        Report(_store.Write(stored.Spec, texts));
        return texts;
    }

    /// <summary>Fetches the secrets that the disk lacks although their instances run: it was full, or they are older than this release.</summary>
    /// <param name="listRunning">The present share, and those of its assignments that picket has.</param>
    public async Task RunAsync(
        Func<(StoredShare Share, List<StoredAssignment> Running)> listRunning,
        CancellationToken cancellationToken
    )
    {
        for (; ; await Task.Delay(RetryDelay, node.Clock.Time, cancellationToken))
        {
            var (share, running) = listRunning();
            foreach (var stored in running.Where(it => it.Spec.Secrets.Count > 0))
            {
                try
                {
                    await ReadAsync(share, stored, cancellationToken);
                }
                catch (Exception problem) when (problem is SecretException or InstanceRefusedException)
                {
                    // There may be no leader yet. The instance runs all the same.
                }
            }
        }
    }

    private void Report(string? problem)
    {
        if (problem is not null)
            reporter.ShareFileProblem(problem);
    }
}
