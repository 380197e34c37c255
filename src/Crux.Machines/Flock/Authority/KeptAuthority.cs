using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Flock.Authority;

/// <summary>Whose word a disk holds. A machine believes its disk: under another root key it would go on obeying the operators that the former one named.</summary>
public static class KeptAuthority
{
    /// <summary>Whether it is this root key that sealed or released the flock, and gave the oldest root order that is kept. True where there is neither.</summary>
    /// <param name="memory">What the disk holds.</param>
    /// <param name="rootKey">The flock file's, as SubjectPublicKeyInfo (DER).</param>
    /// <param name="signer">Checks signatures.</param>
    /// <exception cref="FlockMemoryException">The orders can't be read.</exception>
    public static bool IsOf(FlockMemory memory, ReadOnlyMemory<byte> rootKey, INodeSigner signer)
    {
        ArgumentNullException.ThrowIfNull(memory);
        var ofBirth = memory.Of(DurableKind.Birth) is { } birth && BirthNote.TryRead(birth.Span, out var note) ? note.Record?.Order ?? note.Absorb : null;
        // One stands for all: each was checked when it came, and a start should not wait for hundreds of signatures.
        var oldest = memory.Of(DurableKind.Orders) is { } kept ? OrderMemory.Read(kept.Span).Orders.Find(order => order.SignerKey.IsEmpty) : null;
        return ofBirth?.IsSignedBy(rootKey.Span, signer) != false && oldest?.IsSignedBy(rootKey.Span, signer) != false;
    }
}
