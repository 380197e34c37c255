using System.Collections.Immutable;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Flock.Keys;

/// <summary>
/// A fenced leader's signed word on the flock's keys: which generation everybody seals with, and which one everybody should fetch.
/// It names keys and holds none, so it may pass through any hands.
/// </summary>
/// <param name="Lineage">Whose history.</param>
/// <param name="Term">In which the leader was elected.</param>
/// <param name="Revision">Which version within the term.</param>
/// <param name="Order">The sequence of the operator's last order that it answers; a later one asks for another generation.</param>
/// <param name="Active">Seal with this; none while it is the join key.</param>
/// <param name="Next">Fetch this, and seal with it once a later notice says so; none while nothing is under way.</param>
internal sealed record KeyNotice(Id128 Lineage, ulong Term, uint Revision, ulong Order, GenerationId Active, GenerationId Next)
{
    public const int MaxBytes = MaxStatementBytes + 1 + Membership.NodeBlob.MaxPublicKeyBytes + INodeSigner.SignatureBytes;

    /// <summary>The revocations that a book holds, and the last new secret.</summary>
    public const int MaxHeeded = OrderBook.MaxRevocations + 1;

    private const int MaxStatementBytes = 16 + 8 + 4 + 8 + (2 * GenerationId.SizeBytes) + 2 + (MaxHeeded * sizeof(ulong));

    // Where the length of the leader's key is expected, which is never 0: most flocks never shut anybody out, and say nothing of it.
    private const byte HeededFollow = 0;

    private byte[] _leaderKey = [];
    private byte[] _signature = [];

    private static ReadOnlySpan<byte> Context => "crux key notice v1\0"u8;

    /// <summary>
    /// The orders, by <see cref="OrderBook.NameOf"/>, that shut somebody out or replace the secret and were known to all who have made or granted the <see cref="Newest"/> generation.
    /// Their sequences would not tell: one that was given beyond a cut is heard after later ones.
    /// </summary>
    public ImmutableArray<ulong> Heeded { get; init; } = [];

    /// <summary>Who signed.</summary>
    public NodeId Leader { get; private init; }

    /// <summary>Differs for every notice; never 0.</summary>
    public ulong Digest => Mix.Three(Mix.Three(Lineage.Low, Term, Revision), Active.Check.Low, Next.Check.Low) | 1;

    /// <summary>The number of the last generation that it names; 0 where it names none.</summary>
    public uint Newest => Active.IsNone || (!Next.IsNone && GenerationId.IsAfter(Next.Number, Active.Number)) ? Next.Number : Active.Number;

    /// <summary>Whether it goes before <paramref name="other"/> of the same lineage.</summary>
    public bool IsNewerThan(KeyNotice other) => Term != other.Term ? Term > other.Term : Revision > other.Revision;

    /// <summary>Whether its newest generation will do after all these orders.</summary>
    public bool Heeds(ImmutableArray<ulong> orders) => orders.IsEmpty || orders.All(Heeded.Contains);

    public KeyNotice Signed(INodeSigner signer)
    {
        var signature = new byte[INodeSigner.SignatureBytes];
        signer.Sign(Message(stackalloc byte[MaxStatementBytes + 32]), signature);
        return this with { Leader = NodeId.FromPublicKey(signer.PublicKey.Span), _leaderKey = signer.PublicKey.ToArray(), _signature = signature };
    }

    /// <summary>Whether the node that it names signed it; null where there is too much to check to tell now.</summary>
    public bool? IsSignedRight(Instant now, SignatureChecks checks) => checks.Check(now, _leaderKey, Message(stackalloc byte[MaxStatementBytes + 32]), _signature);

    public void Write(ref WireWriter writer)
    {
        WriteStatement(ref writer);
        writer.Byte((byte)_leaderKey.Length);
        writer.Bytes(_leaderKey);
        writer.Bytes(_signature);
    }

    public static KeyNotice Read(ref WireReader reader)
    {
        var notice = new KeyNotice(
            reader.Id128(), reader.UInt64(), reader.UInt32(), reader.UInt64(), GenerationId.Read(ref reader), GenerationId.Read(ref reader));
        var keyLength = reader.Byte();
        if (keyLength == HeededFollow)
            (notice, keyLength) = (notice with { Heeded = ReadHeeded(ref reader) }, reader.Byte());
        var key = reader.Take(keyLength);
        if (key.Length is 0 or > Membership.NodeBlob.MaxPublicKeyBytes)
            reader.Fail();
        var signature = reader.Take(INodeSigner.SignatureBytes);
        return reader.Failed ? notice : notice with { Leader = NodeId.FromPublicKey(key), _leaderKey = key.ToArray(), _signature = signature.ToArray() };
    }

    private static ImmutableArray<ulong> ReadHeeded(ref WireReader reader)
    {
        var count = reader.Byte();
        if (count is 0 or > MaxHeeded)
            reader.Fail();
        var names = ImmutableArray.CreateBuilder<ulong>();
        while (names.Count < count && !reader.Failed)
            names.Add(reader.UInt64());
        return names.ToImmutable();
    }

    private ReadOnlySpan<byte> Message(Span<byte> buffer)
    {
        Span<byte> statement = stackalloc byte[MaxStatementBytes];
        var writer = new WireWriter(statement);
        WriteStatement(ref writer);
        return Codec.Signed.Message(Context, writer.Written, buffer);
    }

    private void WriteStatement(ref WireWriter writer)
    {
        writer.Id128(Lineage);
        writer.UInt64(Term);
        writer.UInt32(Revision);
        writer.UInt64(Order);
        Active.Write(ref writer);
        Next.Write(ref writer);
        if (Heeded.IsEmpty)
            return;
        writer.Byte(HeededFollow);
        writer.Byte((byte)Heeded.Length);
        foreach (var name in Heeded)
            writer.UInt64(name);
    }
}
