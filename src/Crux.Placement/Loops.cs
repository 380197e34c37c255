namespace Crux.Placement;

/// <summary>Runs loops that belong together.</summary>
internal static class Loops
{
    /// <summary>Runs all until the first one ends, then cancels the others, and ends as the first did.</summary>
    public static async Task UntilFirstEndsAsync(CancellationToken cancellationToken, params IEnumerable<Func<CancellationToken, Task>> loops)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = loops.Select(loop => loop(end.Token)).ToList();
        var first = await Task.WhenAny(running);
        await end.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Ends when the group's view is as <paramref name="holds"/> asks.</summary>
    public static async Task WhenAsync(this IGroupView view, Func<GroupSnapshot, bool> holds, CancellationToken cancellationToken)
    {
        await foreach (var snapshot in view.WatchAsync(cancellationToken))
        {
            if (holds(snapshot))
                return;
        }
        // The view ends when the node stops.
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }
}
