namespace Crux.Machines.Flock.Keys;

/// <summary>A new flock secret, ready to be ordered.</summary>
/// <param name="Payload">What the order has to carry; only members can read it.</param>
/// <param name="Tag">What <see cref="KeyReport.SecretTag"/> says once it has replaced the other.</param>
public sealed record OfferedSecret(ReadOnlyMemory<byte> Payload, ushort Tag)
{
    /// <summary>For the one who signs, and can't open it: whether members will take the secret of <paramref name="flock"/> from it or none, and the tag is that one's.</summary>
    public bool IsCommittedTo(FlockCredentials flock)
    {
        ArgumentNullException.ThrowIfNull(flock);
        var joinKey = JoinTier.KeyOf(flock.Secret.Span, flock);
        return Tag == JoinTier.TagOf(joinKey) && SecretOffer.IsCommittedTo(Payload.Span, joinKey);
    }
}
