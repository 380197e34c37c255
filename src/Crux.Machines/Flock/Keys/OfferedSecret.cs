namespace Crux.Machines.Flock.Keys;

/// <summary>A new flock secret, ready to be ordered.</summary>
/// <param name="Payload">What the order has to carry; only members can read it.</param>
/// <param name="Tag">What <see cref="KeyReport.SecretTag"/> says once it has replaced the other.</param>
public sealed record OfferedSecret(ReadOnlyMemory<byte> Payload, ushort Tag);
