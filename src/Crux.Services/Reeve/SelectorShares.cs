using Grpc.Core;

namespace Crux.Services.Reeve;

/// <summary>How many selectors are followed because a user's processes asked: all of them together are limited, and one user must not have them all.</summary>
/// <remarks>Thread-safe. Who asks for what is followed already is not counted.</remarks>
internal sealed class SelectorShares(Predicate<Selector> isFollowed)
{
    /// <summary>Of one user, of the 4,096 that a node follows unless told otherwise.</summary>
    public const int MaxPerUser = 1_024;

    /// <summary>Users on account; beyond it those are forgotten of whom nothing is followed any more.</summary>
    private const int MaxUsers = 1_024;

    private readonly Lock _gate = new();

    /// <summary>Of each user, the selectors with how many calls for them are under way: those may not be followed yet, and will be.</summary>
    private readonly Dictionary<uint, Dictionary<Selector, int>> _byUser = [];

    /// <summary>Has one more followed for the caller's user, or refuses the call.</summary>
    public void Take(ServerCallContext context, Selector selector)
    {
        var call = context.GetHttpContext();
        if (call.Features.Get<LocalUser>() is not { Id: var user })
            return;
        if (!TryTake(user, selector, out var asking))
            throw RpcFault.Exhausted($"{MaxPerUser} selectors are followed for the processes of user {user}, and that is the most of one user: ask again in a minute.");
        if (asking is not null)
            call.Response.RegisterForDispose(asking);
    }

    /// <summary>Whether one more may be followed for this user.</summary>
    /// <param name="user">Who asks.</param>
    /// <param name="selector">For what.</param>
    /// <param name="asking">To be disposed when the call is over; null where nothing was counted.</param>
    public bool TryTake(uint user, Selector selector, out IDisposable? asking)
    {
        asking = null;
        if (isFollowed(selector))
            return true;
        lock (_gate)
        {
            if (!_byUser.TryGetValue(user, out var taken))
            {
                if (_byUser.Count >= MaxUsers)
                    Forget();
                if (_byUser.Count >= MaxUsers)
                    return false;
                _byUser.Add(user, taken = []);
            }
            if (taken.Count >= MaxPerUser)
                Forget(taken);
            if (taken.Count >= MaxPerUser && !taken.ContainsKey(selector))
                return false;
            taken[selector] = taken.GetValueOrDefault(selector) + 1;
            asking = new Asking(_gate, taken, selector);
            return true;
        }
    }

    private void Forget()
    {
        foreach (var (user, taken) in _byUser)
        {
            Forget(taken);
            if (taken.Count == 0)
                _byUser.Remove(user);
        }
    }

    private void Forget(Dictionary<Selector, int> taken)
    {
        foreach (var (selector, calls) in taken)
        {
            if (calls == 0 && !isFollowed(selector))
                taken.Remove(selector);
        }
    }

    private sealed class Asking(Lock gate, Dictionary<Selector, int> taken, Selector selector) : IDisposable
    {
        public void Dispose()
        {
            lock (gate)
                taken[selector]--;
        }
    }
}
