namespace Crux.Node.Users;

/// <summary>How much each user's processes have of something that the Unix socket gives: one that goes wild must not have all that there is.</summary>
/// <param name="most">What one user may have at once.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class UserShares(int most)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<uint, Share> _byUser = [];

    public int Most => most;

    /// <summary>Gives so much; false where the user would have too much.</summary>
    public bool TryTake(uint user, int amount = 1)
    {
        lock (_gate)
        {
            var share = _byUser.GetValueOrDefault(user);
            if (amount > most - (share?.Held ?? 0))
                return false;
            if (share is null)
                _byUser.Add(user, share = new Share());
            share.Held += amount;
            return true;
        }
    }

    /// <summary>Gives so much once the user has given back enough; false where that takes too long. What fits goes past what waits: a large request must not hold up a beat.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is more than a whole share.</exception>
    public async ValueTask<bool> TryTakeAsync(uint user, int amount, TimeSpan patience, TimeProvider time)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(amount, most);
        Share share;
        Waiter waiter;
        lock (_gate)
        {
            if (TryTake(user, amount))
                return true;
            (share, waiter) = (_byUser[user], new Waiter(amount));
            share.Waiting.Add(waiter);
        }
        await waiter.Task.WaitAsync(patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            return !share.Waiting.Remove(waiter);
    }

    /// <summary>Takes back what was given.</summary>
    public void Return(uint user, int amount = 1)
    {
        lock (_gate)
        {
            var share = _byUser[user];
            share.Held -= amount;
            share.Waiting.RemoveAll(waiter => TryTake(user, waiter.Amount) && waiter.TrySetResult());
            if (share.Held == 0)
                _byUser.Remove(user);
        }
    }

    private sealed class Share
    {
        public int Held { get; set; }

        public List<Waiter> Waiting { get; } = [];
    }

    private sealed class Waiter(int amount) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Amount => amount;
    }
}
