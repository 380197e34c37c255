using Crux.Machines.Flock.Keys;

namespace Crux.Services.Operator;

/// <summary>Tells a rotation that waits for somebody from one that goes on. Only the leader counts, and a member hears its count one look late: so it looks several times.</summary>
internal sealed class HeldUpKeys(IKeyDesk keys, TimeProvider time)
{
    private const int Looks = 4;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    /// <summary>Whom the next generation waits for, and what to do; null where none is coming, or more members hold it by now. Takes two seconds while one is coming.</summary>
    /// <param name="first">The look that was just taken.</param>
    /// <exception cref="InvalidOperationException">The node stops.</exception>
    public async Task<Finding?> FindAsync(KeyReport first, GroupSnapshot view, CancellationToken cancellationToken)
    {
        if (first.Next == 0)
            return null;
        var (last, holding) = (first, default(int?));
        for (var look = 0; look < Looks; look++)
        {
            await Task.Delay(Period, time, cancellationToken);
            last = await keys.ReadAsync(cancellationToken);
            if (last.Next != first.Next || last.Holding > (holding ??= last.Holding))
                return null;
        }
        if (last.Missing is not [var address, ..])
            return null;
        var who = view.Members.FirstOrDefault(member => member.Address == address)?.Name ?? address.ToString();
        var others = last.Needed - last.Holding - 1;
        return new("keys-held-up", true,
            $"Generation {last.Next} of the keys waits for {who}{(others > 0 ? $" and {others} more" : "")}. Meanwhile a node that was just revoked can still read the flock's traffic, and a secret that was just replaced still admits machines.",
            $"Run 'crux doctor' on that machine: its disk may be full. To go on without it: 'crux key rotate --exclude {who} --operator-key FILE'. While the secret is being replaced, an excluded node needs the new flock file and a restart.");
    }
}
