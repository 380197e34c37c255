namespace Crux.Plumbing;

/// <summary>Runs loops that belong together.</summary>
public static class Loops
{
    /// <summary>Runs all until the first one ends, then cancels the others, and ends as the first did.</summary>
    public static async Task UntilFirstEndsAsync(
        CancellationToken cancellationToken,
        params IEnumerable<Func<CancellationToken, Task>> loops
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = loops.Select(loop => loop(end.Token)).ToList();
        var first = await Task.WhenAny(running);
        await end.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Returns the group's view once it is as <paramref name="holds"/> asks.</summary>
    public static async Task<GroupSnapshot> WhenAsync(
        this IGroupView view,
        Func<GroupSnapshot, bool> holds,
        CancellationToken cancellationToken
    )
    {
        await foreach (var snapshot in view.WatchAsync(cancellationToken))
        {
            if (holds(snapshot))
                return snapshot;
        }
        // The view ends when the node stops.
        return await new TaskCompletionSource<GroupSnapshot>().Task.WaitAsync(cancellationToken);
    }
}
