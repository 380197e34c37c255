using System.Buffers.Binary;
using System.Security.Cryptography;
using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Keys as the test states them.</summary>
internal sealed class StaticKeys : IKeyDesk
{
    private const int SealedBytes = 66;

    private ushort _offeredTag;

    public KeyReport Now { get; set; } = new() { Generation = 3, Epoch = 171, Age = TimeSpan.FromMinutes(114), SecretTag = 0x07a1 };

    public byte[]? OfferedSecret { get; private set; }

    /// <summary>The next generation is in use.</summary>
    public void Rotate() => Now = Now with { Generation = Now.Generation + 1, Next = 0, Age = TimeSpan.Zero, Epoch = 1 };

    /// <summary>The same, and it has brought the secret that was offered.</summary>
    public void ReplaceSecret() => Now = Now with { Generation = Now.Generation + 1, SecretTag = _offeredTag };

    /// <summary>What happens when somebody looks at them.</summary>
    public Action? OnRead { get; set; }

    public Task<KeyReport> ReadAsync(CancellationToken cancellationToken)
    {
        OnRead?.Invoke();
        return Task.FromResult(Now);
    }

    /// <summary>What a thief makes of the offer of a secret.</summary>
    public Func<OfferedSecret, OfferedSecret> Lie { get; set; } = truth => truth;

    /// <summary>By the protocol's description; where a node has the sealed key, here are zeros.</summary>
    public Task<OfferedSecret?> OfferSecretAsync(ReadOnlyMemory<byte> secret, CancellationToken cancellationToken)
    {
        OfferedSecret = secret.ToArray();
        var joinKey = HKDF.DeriveKey(HashAlgorithmName.SHA256, OfferedSecret, 32, info: [.. "crux join v1\0main\0prod"u8]);
        _offeredTag = BinaryPrimitives.ReadUInt16BigEndian(HKDF.Expand(HashAlgorithmName.SHA256, joinKey, 2, [.. "crux flock tag v1"u8]));
        byte[] payload = [.. new byte[SealedBytes], .. HKDF.Expand(HashAlgorithmName.SHA256, joinKey, 32, [.. "crux secret commitment v1"u8])];
        return Task.FromResult(Now.Generation == 0 ? null : Lie(new OfferedSecret(payload, _offeredTag)));
    }
}
