using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store;

/// <summary>Where a node's calls to group info go: to the keepers, or to etcd. It serves one flock uuid.</summary>
internal interface IInfoBackend : IDisposable
{
    Id128 Uuid { get; }

    CancellationToken Ended { get; }

    /// <summary>Why this node knows of no store to use; null once it does.</summary>
    string? Absence { get; }

    /// <summary>Each with its code for <c>crux doctor</c>.</summary>
    IEnumerable<(string Code, string Text)> Warnings { get; }

    /// <summary>What this node knows of the store without asking.</summary>
    StoreStatus Describe();

    /// <summary>Runs until <see cref="Ended"/>.</summary>
    Task RunAsync();

    Task EndAsync();

    /// <summary>Retries until the deadline. Returns a reply with the code Ok, or throws <see cref="GroupInfoException"/>.</summary>
    Task<Reply> CallAsync(Request request, Instant deadline, CancellationToken cancellationToken);

    /// <summary>As <see cref="IGroupInfo.WatchAsync"/>. It ends when this node uses another store.</summary>
    IAsyncEnumerable<Batch> FollowAsync(string prefix, long after, CancellationToken cancellationToken);

    /// <summary>Replaces the store, all at once, by one that holds <paramref name="items"/> with their revisions.</summary>
    /// <param name="document">The order with its signature, which the caller has checked.</param>
    Task RestoreAsync(
        RestoreOrder order,
        ByteString document,
        IReadOnlyList<Item> items,
        CancellationToken cancellationToken
    );
}
