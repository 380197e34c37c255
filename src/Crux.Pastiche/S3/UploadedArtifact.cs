using Crux.Machines.Flock.Keys;

namespace Crux.Pastiche.S3;

/// <summary>A verified upload that asks to be published.</summary>
/// <param name="Path">The content, under the last part of its key.</param>
/// <param name="Scratch">A directory for temporary files, which the caller removes.</param>
/// <param name="Delegation">What an operator has signed about <paramref name="SigningKey"/>.</param>
public sealed record UploadedArtifact(
    string Path,
    string Scratch,
    InstanceName Instance,
    string? Exec,
    string? Function,
    P256NodeSigner SigningKey,
    ReadOnlyMemory<byte> Delegation
);
