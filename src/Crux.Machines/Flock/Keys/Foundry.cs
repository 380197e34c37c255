using System.Security.Cryptography;

namespace Crux.Machines.Flock.Keys;

/// <summary>Makes the flock's generations where this node leads, and offers of a new secret.</summary>
internal sealed class Foundry(FlockState state, KeyOrders orders)
{
    private readonly KeyMint _mint = new(state.Self.BootSecret.Span);

    /// <summary>Seals a new flock secret for the leader, so that an order can carry it; null while the flock has no keys.</summary>
    public OfferedSecret? Offer(ReadOnlySpan<byte> secret)
    {
        var joinKey = JoinTier.KeyOf(secret, state.Credentials);
        return state.Gate.Ring.Active is { } active ? new(SecretOffer.Seal(active, _mint, joinKey, state.Ciphers), JoinTier.TagOf(joinKey)) : null;
    }

    /// <summary>The next generation, held from now on.</summary>
    /// <param name="number">Its number.</param>
    /// <param name="notice">The notice by which this node goes.</param>
    public Generation Make(uint number, KeyNotice? notice)
    {
        var ring = state.Gate.Ring;
        // The key, then the join key: one that the operator offers, or the one that stands.
        Span<byte> secret = stackalloc byte[Generation.SecretBytes];
        Generation minted;
        do
        {
            secret.Clear();
            _mint.Make(secret[..IFrameCipherSource.KeyBytes]);
            var joinKey = orders.OfferedJoinKey is { } offered ? offered : StandingJoinKey(notice);
            joinKey.CopyTo(secret[IFrameCipherSource.KeyBytes..]);
            minted = Generation.Mint(state.Now, state.Fence!.Value.Lineage, state.Fence.Value.Term, number, secret);
        }
        while (minted.Id.Tag == 0 || ring.Find(minted.Id.Tag) is not null);
        CryptographicOperations.ZeroMemory(secret);
        minted.IsProven = true;
        ring.Add(state.Now, minted);
        state.Admission.Confirm();
        return minted;
    }

    // After the power went for all, what replaced the flock file's secret is known from the disks alone. Who missed the last generation was elected
    // under the join key that stands, be it that of its own file.
    private ReadOnlySpan<byte> StandingJoinKey(KeyNotice? notice)
    {
        var ring = state.Gate.Ring;
        if ((ring.Active ?? ring.Find(notice?.Active ?? default) ?? ring.Find(notice?.Next ?? default)) is { } before)
            return before.JoinKey;
        return ring.BringsJoinKey || orders.HasReplacedSecret ? state.Gate.Joining.Key : default;
    }
}
