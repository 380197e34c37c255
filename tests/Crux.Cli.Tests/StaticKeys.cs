using System.Security.Cryptography;
using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Keys as the test states them.</summary>
internal sealed class StaticKeys : IKeyDesk
{
    private const ushort OfferedTag = 0xbeef;

    public KeyReport Now { get; set; } = new() { Generation = 3, Epoch = 171, Age = TimeSpan.FromMinutes(114), SecretTag = 0x07a1 };

    public byte[]? OfferedSecret { get; private set; }

    /// <summary>The next generation is in use.</summary>
    public void Rotate() => Now = Now with { Generation = Now.Generation + 1, Next = 0, Age = TimeSpan.Zero, Epoch = 1 };

    /// <summary>The same, and it has brought the secret that was offered.</summary>
    public void ReplaceSecret() => Now = Now with { Generation = Now.Generation + 1, SecretTag = OfferedTag };

    /// <summary>What happens when somebody looks at them.</summary>
    public Action? OnRead { get; set; }

    public Task<KeyReport> ReadAsync(CancellationToken cancellationToken)
    {
        OnRead?.Invoke();
        return Task.FromResult(Now);
    }

    public Task<OfferedSecret?> OfferSecretAsync(ReadOnlyMemory<byte> secret, CancellationToken cancellationToken) =>
        Task.FromResult<OfferedSecret?>(Now.Generation == 0 ? null : new OfferedSecret(SHA256.HashData((OfferedSecret = secret.ToArray()).AsSpan()), OfferedTag));
}
