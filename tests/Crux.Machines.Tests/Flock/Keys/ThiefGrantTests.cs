using System.Buffers.Binary;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>
/// Somebody has the flock file and nothing else, in a flock where the operator approves each node. It makes keys of its own and gives them to a member, in another member's name: whoever took them
/// spoke with it as with a member, or took it for a former one and gave it the flock's keys.
/// </summary>
public sealed class ThiefGrantTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TestFlock _flock = new(4) { Ciphers = new AesFrameCipherSource() };
    private readonly IReadOnlyList<TestNode> _members;
    private readonly TestNode _thief;

    public ThiefGrantTests()
    {
        _members = [.. _flock.Start(Enumerable.Range(1, 6))];
        Assert.True(_flock.RunUntil(() => _flock.IsAtOne() && _flock.Nodes.All(node => node.Machine.Keys.Generation == 1), Patience));
        Assert.Null(_flock.Seal(_members[0], 6));
        Assert.True(_flock.RunUntil(() => _flock.Nodes.All(node => node.Machine.Sealing.Uuid != 0), Patience));
        Assert.Null(_flock.Place(_members[0], _flock.Order(_members[0], OrderKind.Admission, [1])));
        _flock.Run(TimeSpan.FromSeconds(60));
        _thief = _flock.Start(50);
        _flock.Run(TimeSpan.FromSeconds(10));
        Assert.Contains("crux node approve", _thief.Machine.Keys.Refused, StringComparison.Ordinal);
    }

    private FlockState Thief => _thief.Machine.State;

    [Theory]
    [InlineData(99)]
    [InlineData(0)]
    public void Keys_of_its_own_make_nobody_a_member(int lineage)
    {
        var made = Make(lineage == 0 ? _thief.Machine.Sealing.Uuid : (Id128)(ulong)lineage);
        for (var i = 0; i < _members.Count; i++)
            _flock.Inject(_members[i].Address, _members[(i + 1) % 6].Address, ForgeGrant(made, _members[i], asWhom: _members[(i + 1) % 6]));
        _flock.Run(TimeSpan.FromMilliseconds(50));
        Thief.Gate.Ring.Add(_flock.Now, made);
        Thief.Gate.Ring.Activate(_flock.Now, made);
        var read = 0;
        _flock.Sniffer = (_, to, bytes) => read += to == _thief.Address && FrameHeader.Read(bytes) is { IsTransient: true } header && header.Generation == made.Id.Tag ? 1 : 0;
        foreach (var node in _members)
            Say(node, made, MessageKind.Sync, AskForViews);
        _flock.Run(TimeSpan.FromSeconds(20));

        Assert.All(_members, node => Assert.Equal(6, node.Alive));
        Assert.Equal(0, read);
    }

    /// <summary>
    /// In the name of each member it sent each other one a frame with a high number, and from then on none took another's notices of keys: no rotation came to
    /// its end, not even the one that replaces the secret that it had.
    /// </summary>
    [Theory]
    [InlineData(OrderKind.RotateKeys)]
    [InlineData(OrderKind.Revoke)]
    public void Frames_in_members_names_hold_up_no_new_keys(OrderKind order)
    {
        var made = Make(_thief.Machine.Sealing.Uuid);
        foreach (var to in _members)
        {
            foreach (var from in _members.Where(member => member != to))
                _flock.Inject(to.Address, from.Address, ForgeGrant(made, to, asWhom: from));
        }
        _flock.Run(TimeSpan.FromMilliseconds(50));
        var shutOut = _members[5];
        Assert.Null(_flock.Place(_members[0], _flock.Order(_members[0], order, order == OrderKind.Revoke ? OrderNodes.Write([shutOut.Id]) : null)));
        var staying = _members.Where(member => order != OrderKind.Revoke || member != shutOut).ToList();
        Assert.True(_flock.RunUntil(() => staying.All(node => node.Machine.Keys is { Generation: 2, Next: 0 }), TimeSpan.FromSeconds(90)),
            string.Join(", ", _members.Select(node => $"{node.Machine.Keys.Generation}+{node.Machine.Keys.Next}")));
    }

    [Fact]
    public void Keys_of_its_own_prove_no_former_membership()
    {
        var made = Make(_thief.Machine.Sealing.Uuid);
        _flock.Inject(_members[0].Address, _members[1].Address, ForgeGrant(made, _members[0], asWhom: _members[1]));
        _flock.Run(TimeSpan.FromMilliseconds(50));
        Thief.Gate.Ring.Add(_flock.Now, made);
        Say(_members[0], null, MessageKind.KeyWant, AskForKeys);
        _flock.Run(TimeSpan.FromSeconds(120));

        Assert.Null(_members[0].Machine.State.Admission.Find(_thief.Id));
        Assert.Equal(0u, _thief.Machine.Keys.Generation);
    }

    /// <summary>No forged address: a member is started again, and the thief is the first that it meets. It has no key in use by which it could tell.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(300)]
    public void Nor_do_they_to_a_member_that_was_alone_with_it_for_a_moment(int milliseconds)
    {
        _members[5].IsDead = true;
        _flock.Run(TimeSpan.FromSeconds(10));
        var from = _flock.Now;
        var back = _flock.Start(6);
        _flock.Filter = (sender, to, _) => _flock.Now - from > TimeSpan.FromMilliseconds(milliseconds) || (sender == back ? to == _thief.Address : to != back.Address || sender == _thief);
        _thief.Machine.Approach(_flock.Now, back.Address, _thief.Outbox);
        _flock.RunUntil(() => back.Machine.Holds(_thief.Address), TimeSpan.FromMilliseconds(milliseconds));
        var made = Make(_thief.Machine.Sealing.Uuid);
        _flock.Inject(back.Address, _thief.Address, ForgeGrant(made, back, asWhom: _thief));
        Thief.Gate.Ring.Add(_flock.Now, made);
        Say(back, null, MessageKind.KeyWant, AskForKeys);
        _flock.Run(TimeSpan.FromMinutes(5));

        Assert.Null(back.Machine.State.Admission.Find(_thief.Id));
        Assert.Equal(0u, _thief.Machine.Keys.Generation);
    }

    private Generation Make(Id128 lineage) => Generation.Mint(_flock.Now, lineage, 1, 1, [.. Enumerable.Range(1, 32).Select(i => (byte)i), .. new byte[32]]);

    private void AskForKeys(ref WireWriter writer)
    {
        writer.Byte(0);
        writer.UInt16((ushort)Thief.Blob.Raw.Length);
        writer.Bytes(Thief.Blob.Raw);
        FormerKeys.Write(ref writer, Thief);
    }

    private void AskForViews(ref WireWriter writer)
    {
        RecordCodec.WriteLife(ref writer, Thief.Me.Record);
        Thief.Summarise().Write(ref writer);
        writer.Byte(0);
        writer.UInt16(0);
    }

    private void Say(TestNode to, Generation? with, MessageKind kind, Part write)
    {
        var writer = new WireWriter(new byte[1300]);
        writer.Byte((byte)kind);
        write(ref writer);
        var frame = new byte[IConfab.MaxDatagramBytes];
        var size = with is null
            ? Thief.Gate.Seal(_flock.Now, to.Address, to.Machine.Life.Salt, writer.Written, frame)
            : Thief.Gate.Seal(_flock.Now, to.Address, to.Machine.Life.Salt, writer.Written, frame, with);
        _flock.Inject(to.Address, _thief.Address, frame[..size]);
    }

    // What anybody can make who has the flock file: a frame of the join tier as any boot whose salt it saw.
    private byte[] ForgeGrant(Generation made, TestNode to, TestNode asWhom)
    {
        var payload = GrantOf(made, to);
        var joining = new JoinTier(new FlockCredentials("test", new BlocId("bloc"), _flock.Secret), new AesFrameCipherSource());
        var (salt, counter) = (asWhom.Machine.Life.Salt, 1UL << 40);
        var frame = new byte[payload.Length + FrameHeader.OverheadBytes];
        new FrameHeader(1, FrameHeader.BoundForm, joining.FlockTag, 0, salt, counter).Write(frame);
        var associated = new byte[20 + 8 + 36];
        frame.AsSpan(0, 20).CopyTo(associated);
        BinaryPrimitives.WriteUInt64BigEndian(associated.AsSpan(20), to.Machine.Life.Salt);
        Put(asWhom.Address, associated.AsSpan(28));
        Put(to.Address, associated.AsSpan(46));
        var nonce = new byte[12];
        BinaryPrimitives.WriteUInt64BigEndian(nonce.AsSpan(4), counter);
        payload.CopyTo(frame.AsSpan(20));
        joining.CipherFor(salt, joining.FlockTag, new Keyring()).Seal(nonce, associated, frame.AsSpan(20, payload.Length), frame.AsSpan(20 + payload.Length));
        return frame;
    }

    private byte[] GrantOf(Generation made, TestNode to)
    {
        var signer = _flock.Signers.For(50);
        var writer = new WireWriter(new byte[1300]);
        writer.Byte((byte)MessageKind.KeyGrant);
        writer.Byte(0);
        writer.Byte(0);
        new KeyNotice(made.Id.Lineage, made.Id.Term, 1, 0, made.Id, default).Signed(signer).Write(ref writer);
        var text = new byte[Generation.SecretBytes + sizeof(long)];
        made.Secret.CopyTo(text);
        BinaryPrimitives.WriteInt64BigEndian(text.AsSpan(Generation.SecretBytes), made.Time.Elapsed(_flock.Now).Ticks);
        var context = new WireWriter(new byte[200]);
        context.Bytes("crux key grant v1\0"u8);
        made.Id.Write(ref context);
        context.UInt64(to.Machine.Life.Salt);
        Assert.True(signer.TrySeal(to.Self.PublicKey.Span, context.Written, text, writer.Next(text.Length + INodeSealer.OverheadBytes)));
        return writer.Written.ToArray();
    }

    private static void Put(NetAddress address, Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64BigEndian(target, address.High);
        BinaryPrimitives.WriteUInt64BigEndian(target[8..], address.Low);
        BinaryPrimitives.WriteUInt16BigEndian(target[16..], address.Port);
    }

    private delegate void Part(ref WireWriter writer);
}
