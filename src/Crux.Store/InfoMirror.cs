using Crux.Contracts.Info;

namespace Crux.Store;

/// <summary>Keeps a copy of some keys of group info up to date: it lists them, watches them, and lists them again after a failure.</summary>
public sealed class InfoMirror(IGroupInfo info, string prefix, TimeProvider time)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets all entries. They replace the copy, and may be older than it after a restore.</summary>
    public required Func<InfoListing, CancellationToken, Task> Replace { get; init; }

    /// <summary>Gets each change after that.</summary>
    public required Func<InfoBatch, CancellationToken, Task> Change { get; init; }

    /// <summary>Is told when the store does not answer. The copy stays as it is meanwhile.</summary>
    public Action<GroupInfoException>? Fail { get; init; }

    /// <summary>For a copy that is changed without waiting.</summary>
    public static InfoMirror Of(
        IGroupInfo info,
        string prefix,
        TimeProvider time,
        Action<InfoListing> replace,
        Action<InfoBatch> change,
        Action<GroupInfoException>? fail = null
    ) =>
        new(info, prefix, time)
        {
            Replace = AtOnce(replace),
            Change = AtOnce(change),
            Fail = fail,
        };

    /// <summary>Runs until it is cancelled.</summary>
    /// <param name="revision">That of a copy which the caller has already; null for none.</param>
    public async Task RunAsync(long? revision, CancellationToken cancellationToken)
    {
        for (; ; revision = null)
        {
            try
            {
                if (revision is null)
                {
                    var listing = await info.ListAsync(prefix, cancellationToken);
                    await Replace(listing, cancellationToken);
                    revision = listing.Revision;
                }

                await foreach (var batch in info.WatchAsync(prefix, revision.Value, cancellationToken))
                    await Change(batch, cancellationToken);
            }
            catch (GroupInfoException problem)
            {
                Fail?.Invoke(problem);
            }

            await Task.Delay(RetryPause, time, cancellationToken);
        }
    }

    private static Func<T, CancellationToken, Task> AtOnce<T>(Action<T> take) =>
        (value, _) =>
        {
            take(value);
            return Task.CompletedTask;
        };
}
