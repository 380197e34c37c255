using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Crux.Hordes;

/// <summary>Follows several streams at once.</summary>
internal static class Changes
{
    public static Func<CancellationToken, IAsyncEnumerable<object>> Of(
        Func<CancellationToken, IAsyncEnumerable<object>> source
    ) => source;

    /// <summary>Yields after any of them has, and ends as the first of them does. A slow reader skips changes.</summary>
    public static async IAsyncEnumerable<bool> WatchAsync(
        IEnumerable<Func<CancellationToken, IAsyncEnumerable<object>>> sources,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var changes = Channel.CreateBounded<bool>(1);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var following = sources.Select(source => FollowAsync(source(end.Token), changes.Writer)).ToList();
        try
        {
            await foreach (var change in changes.Reader.ReadAllAsync(cancellationToken))
                yield return change;
            await await Task.WhenAny(following);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(following).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task FollowAsync(IAsyncEnumerable<object> source, ChannelWriter<bool> changes)
    {
        try
        {
            await foreach (var _ in source)
                changes.TryWrite(true);
        }
        finally
        {
            changes.TryComplete();
        }
    }
}
