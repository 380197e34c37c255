using System.Collections.Immutable;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Plumbing;

namespace Crux.Store.Manifests;

/// <summary>This node's copy of the current manifests, from its first reader on. One watch serves all processes, and the copy stays while the store is away.</summary>
internal sealed class ManifestMirror(IGroupInfo info, MonotonicClock clock)
{
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ImmutableDictionary<string, byte[]>? _documents;
    private volatile string _problem = "This node has not read the store yet. See 'crux info status'.";

    public ChangeSignal Changed { get; } = new();

    /// <summary>An application's document, which is empty if it has none; or why that is unknown.</summary>
    public (byte[]? Document, string? Problem) Find(string app)
    {
        _needed.TrySetResult();
        return _documents is { } documents
            ? (documents.GetValueOrDefault(ManifestKeys.Current + app, []), null)
            : (null, _problem);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await _needed.Task.WaitAsync(stopping);
        await InfoMirror
            .Of(info, ManifestKeys.Current, clock.Time, Replace, Change, Fail)
            .RunAsync(revision: null, stopping);
    }

    private void Replace(InfoListing listing)
    {
        _documents = listing.Entries.ToImmutableDictionary(entry => entry.Key, entry => entry.Value.ToArray());
        Changed.Raise();
    }

    private void Change(InfoBatch batch)
    {
        _documents = batch.Writes.Aggregate(_documents!, (all, write) =>
            write.Value is null ? all.Remove(write.Key) : all.SetItem(write.Key, write.Value)
        );
        Changed.Raise();
    }

    private void Fail(GroupInfoException problem)
    {
        _problem = problem.Message;
        Changed.Raise();
    }
}
