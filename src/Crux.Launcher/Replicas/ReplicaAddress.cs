using System.Buffers.Binary;
using System.Security.Cryptography;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Replicas;

/// <summary>Where two copies meet inside the encrypted link. Both nodes derive it from the copies' names. It does no IO.</summary>
internal static class ReplicaAddress
{
    /// <summary>Each copy has an address of its own, so all share one port. Only root can bind it.</summary>
    public const int Port = 288;

    // 240.0.0.0 to 254.255.255.255, which are reserved and never routed.
    private const uint First = 0xF000_0000,
        Count = 0x0F00_0000;

    public static uint Of(ReplicaName copy) => First + (BinaryPrimitives.ReadUInt32BigEndian(HashOf(copy)) % Count);

    /// <summary>What DRBD compares in its handshake, so that only copies which name each other connect. It is no secret.</summary>
    public static string PairOf(ReplicaName one, ReplicaName other)
    {
        string[] halves = [.. new[] { one, other }.Select(copy => Convert.ToHexStringLower(HashOf(copy), 4, 12))];
        return string.Concat(halves.Order(StringComparer.Ordinal));
    }

    private static byte[] HashOf(ReplicaName copy)
    {
        var serial = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(serial, copy.Serial);
        return SHA256.HashData([.. serial, .. copy.Node.Span]);
    }
}
