namespace Crux.Machines.Flock.Keys;

/// <summary>A live member, as a rotation counts it.</summary>
/// <param name="Salt">Its boot.</param>
/// <param name="Address">Where.</param>
/// <param name="IsKnown">Whether it surely is a member: its blob is here, without which no order can name it, and it can't be one that waits for approval.</param>
internal readonly record struct KeyMember(ulong Salt, NetAddress Address, bool IsKnown);
