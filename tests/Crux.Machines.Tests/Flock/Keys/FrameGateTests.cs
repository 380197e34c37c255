using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

public sealed class FrameGateTests
{
    private static readonly Instant Now = new(TimeSpan.TicksPerHour);
    private static readonly byte[] Said = [50, 2, 3];

    [Fact]
    public void A_bound_frame_opens_once_and_only_where_it_was_sent()
    {
        var (a, b, c) = (Gate(1), Gate(2), Gate(3));
        var frame = Seal(a, 2, b.Salt);
        Assert.Equal(RejectReason.NotAuthentic, Open(c, 1, frame));
        Assert.Equal(RejectReason.NotAuthentic, Open(b, 9, frame));
        Assert.Null(Open(b, 1, frame));
        Assert.Equal(RejectReason.Replay, Open(b, 1, frame));
    }

    [Fact]
    public void A_frame_to_an_earlier_boot_does_not_open_in_a_later_one()
    {
        var (a, before, after) = (Gate(1), Gate(2, boot: 2), Gate(2, boot: 77));
        Assert.Equal(RejectReason.NotAuthentic, Open(after, 1, Seal(a, 2, before.Salt)));
    }

    [Fact]
    public void Another_secret_bloc_or_name_is_not_even_decrypted()
    {
        var frame = Seal(Gate(1), 2, 5);
        Assert.Equal(RejectReason.ForeignFlock, Open(Gate(2, secret: 8), 1, frame));
        Assert.Equal(RejectReason.ForeignFlock, Open(Gate(2, bloc: "other"), 1, frame));
        Assert.Equal(RejectReason.ForeignFlock, Open(Gate(2, name: "other"), 1, frame));
    }

    [Fact]
    public void Its_own_frames_come_back_as_an_echo()
    {
        var a = Gate(1);
        Assert.Equal(RejectReason.Echo, Open(a, 1, Seal(a, 1, a.Salt)));
    }

    [Fact]
    public void What_does_not_authenticate_leaves_no_sender_behind()
    {
        var gate = Gate(2);
        var frame = Seal(Gate(1), 2, gate.Salt);
        frame[^1] ^= 1;
        Assert.Equal(RejectReason.NotAuthentic, Open(gate, 1, frame));
        Assert.Equal(0, gate.SenderCount);
        frame[^1] ^= 1;
        Assert.Null(Open(gate, 1, frame));
        Assert.Equal(1, gate.SenderCount);
    }

    [Fact]
    public void Unknown_salts_are_rationed_and_known_ones_are_not()
    {
        var (gate, known) = (Gate(2), Gate(1));
        Assert.Null(Open(gate, 1, Seal(known, 2, gate.Salt)));
        var forged = new byte[100];
        Seal(known, 2, gate.Salt).AsSpan(0, 20).CopyTo(forged);
        var tried = 0;
        for (var i = 0; i < 3 * DerivationRations.UnknownBurst; i++)
        {
            BitConverter.TryWriteBytes(forged.AsSpan(6), i + 1_000L);
            tried += Open(gate, 1, forged) == RejectReason.NotAuthentic ? 1 : 0;
        }
        Assert.Equal(DerivationRations.UnknownBurst - 1 + SourceLots.Burst, tried);
        Assert.Null(Open(gate, 1, Seal(known, 2, gate.Salt)));
    }

    [Fact]
    public void A_transient_frame_opens_once_and_at_most_one_decryption_is_tried()
    {
        var (a, b) = (Gate(1), Gate(2));
        Give(a, b);
        var frame = Seal(a, 2, b.Salt);
        Assert.True(FrameHeader.Read(frame).IsTransient);
        Assert.Equal(FrameHeader.OverheadBytes + 3, frame.Length);
        Assert.Equal(36, FrameHeader.OverheadBytes);
        Assert.Null(Open(b, 1, frame));
        Assert.Equal(1, b.Trials);
        Assert.Equal(RejectReason.Replay, Open(b, 1, frame));
        Assert.Equal(1, b.Trials);
    }

    [Fact]
    public void Without_the_generation_nothing_is_tried_and_the_frame_is_a_reason_to_ask()
    {
        var (a, b) = (Gate(1), Gate(2, members: true));
        Give(a);
        Assert.Equal(RejectReason.UnknownKey, Open(b, 1, Seal(a, 2, b.Salt)));
        Assert.Equal((TestFlock.AddressOf(1), a.Salt), b.Unreadable);
        Assert.Equal((0, 0L), (b.SenderCount, b.Trials));
    }

    [Fact]
    public void A_frame_of_an_epoch_past_its_grace_is_not_tried()
    {
        var (a, b) = (Gate(1), Gate(2));
        Give(a, b);
        var frame = Seal(a, 2, b.Salt);
        Assert.Equal(RejectReason.StaleKey, Open(b, 1, frame, Now + Epochs.Length + Epochs.Grace));
        Assert.Equal(0, b.Trials);
        Assert.Null(Open(b, 1, frame, Now + Epochs.Length + Epochs.Grace - TimeSpan.FromTicks(1)));
    }

    [Fact]
    public void A_window_is_forgotten_only_when_no_key_opens_what_it_saw()
    {
        var (a, b) = (Gate(1), Gate(2));
        Give(a, b);
        var frame = Seal(a, 2, b.Salt);
        Assert.Null(Open(b, 1, frame));
        for (var now = Now; now < Now + (Keyring.Farewell * 3); now += TimeSpan.FromMilliseconds(500))
        {
            b.Retire(now);
            Assert.NotNull(Open(b, 1, frame, now));
        }
        Assert.Equal(0, b.SenderCount);
    }

    /// <summary>Broken once, by keys-day with 40 nodes at 388 s: what was said with the join key opened again a minute later, when the window was gone.</summary>
    [Fact]
    public void What_was_said_with_the_join_key_is_no_news_however_long_ago_its_window_was_forgotten()
    {
        var (a, b) = (Gate(1), Gate(2));
        Give(a, b);
        byte[] said = [(byte)MessageKind.KeyState, 2, 3];
        var (first, second) = (Seal(a, 2, b.Salt, said), Seal(a, 2, b.Salt, said));
        Assert.Null(Open(b, 1, second, said: said));
        var later = Now + (Keyring.Farewell * 2);
        b.Retire(later);
        Assert.Equal(0, b.SenderCount);
        Assert.Equal(RejectReason.Replay, Open(b, 1, second, later, said));
        Assert.Equal(RejectReason.Replay, Open(b, 1, first, later, said));
        // What it says from then on is taken, once, and opens no way back for the rest.
        var third = Seal(a, 2, b.Salt, said);
        Assert.Null(Open(b, 1, third, later, said));
        Assert.Equal(RejectReason.Replay, Open(b, 1, third, later, said));
        Assert.Equal(RejectReason.Replay, Open(b, 1, second, later, said));
        b.Retire(later + (Keyring.Farewell * 2));
        Assert.Equal(RejectReason.Replay, Open(b, 1, third, later + (Keyring.Farewell * 2), said));
    }

    [Fact]
    public void A_replaced_join_key_closes_the_old_one()
    {
        var (a, b) = (Gate(1), Gate(2));
        Assert.Null(Open(b, 1, Seal(a, 2, b.Salt)));
        b.Joining.Replace(JoinTier.KeyOf(new byte[32], new FlockCredentials("test", new BlocId("bloc"), new byte[32])));
        Assert.Equal(RejectReason.ForeignFlock, Open(b, 1, Seal(a, 2, b.Salt)));
        a.Joining.Replace(JoinTier.KeyOf(new byte[32], new FlockCredentials("test", new BlocId("bloc"), new byte[32])));
        Assert.Null(Open(b, 1, Seal(a, 2, b.Salt)));
    }

    [Fact]
    public void The_table_of_senders_is_bounded_and_keeps_members()
    {
        var member = 5ul;
        using var table = new SenderTable(8, (_, salt) => salt == member, secret: 1);
        for (var salt = 1ul; salt <= 100; salt++)
            table.Add(Now, new Sender(salt));
        Assert.Equal(8, table.Count);
        Assert.NotNull(table.Peek(member));
        Assert.Null(table.Peek(6));
    }

    [Fact]
    public void The_replay_window_takes_every_number_once_in_any_order_within_its_width()
    {
        var window = new ReplayWindow();
        var random = new SeededRandom(3);
        var seen = new HashSet<ulong>();
        var highest = 0ul;
        for (var i = 0; i < 200_000; i++)
        {
            var counter = highest + (ulong)random.Next(600) > 400 ? highest + (ulong)random.Next(600) - 400 : 1;
            var fresh = window.IsFresh(counter);
            if (highest < ReplayWindow.SizeBits || counter > highest - ReplayWindow.SizeBits)
                Assert.Equal(!seen.Contains(counter), fresh);
            else
                Assert.False(fresh);
            if (!fresh)
                continue;
            window.Mark(counter);
            seen.Add(counter);
            highest = Math.Max(highest, counter);
        }
    }

    /// <summary>In steps of which the window's width is a multiple, and beside them: so its edge is met, before it has a bitmap and after.</summary>
    [Fact]
    public void The_replay_window_of_who_speaks_seldom_forgets_nothing_within_its_width()
    {
        var random = new SeededRandom(4);
        for (var story = 0; story < 2_000; story++)
        {
            var (window, seen) = (new ReplayWindow(), new SortedSet<ulong>());
            for (var step = 0; step < 20; step++)
            {
                var counter = (ulong)Math.Max(1, (long)seen.Max + (256 * (random.Next(9) - 4)) + random.Next(3) - 1);
                Assert.Equal(!seen.Contains(counter) && counter + ReplayWindow.SizeBits > seen.Max, window.IsFresh(counter));
                if (window.IsFresh(counter) && seen.Add(counter))
                    window.Mark(counter);
            }
        }
    }

    [Fact]
    public void A_cookie_holds_for_its_address_purpose_and_time_only()
    {
        var jar = new CookieJar(new byte[32], new AesFrameCipherSource());
        var cookie = new byte[CookieJar.CookieBytes];
        jar.Bake(Now, CookiePurpose.Challenge, TestFlock.AddressOf(1), 5, cookie);
        Assert.True(jar.Holds(Now, CookiePurpose.Challenge, TestFlock.AddressOf(1), 5, cookie));
        Assert.True(jar.Holds(Now + CookieJar.Epoch, CookiePurpose.Challenge, TestFlock.AddressOf(1), 5, cookie));
        Assert.False(jar.Holds(Now + (CookieJar.Epoch * 2), CookiePurpose.Challenge, TestFlock.AddressOf(1), 5, cookie));
        Assert.False(jar.Holds(Now, CookiePurpose.Hello, TestFlock.AddressOf(1), 5, cookie));
        Assert.False(jar.Holds(Now, CookiePurpose.Challenge, TestFlock.AddressOf(2), 5, cookie));
        Assert.False(jar.Holds(Now, CookiePurpose.Challenge, TestFlock.AddressOf(1), 6, cookie));
    }

    // All of them hold one generation and seal with it.
    /// <summary>
    /// The join tier's key for a boot follows from the flock file and the salt that all its frames show. One datagram under the highest counter, from anywhere, and
    /// everything that the boot really said was a replay.
    /// </summary>
    [Theory]
    [InlineData(true, 9)]
    [InlineData(false, 9)]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    public void Who_seals_as_another_boot_uses_up_none_of_the_counters_that_members_go_by(bool isHeard, int from)
    {
        var (a, b, thief) = (Gate(1), Gate(2), Gate(1));
        Give(a, b);
        if (isHeard)
            Assert.Null(Open(b, 1, Seal(a, 2, b.Salt)));
        for (var i = 0; i < 5_000; i++)
            Seal(thief, 2, null);
        Assert.Null(Open(b, from, Seal(thief, 2, null)));
        Assert.Null(Open(b, 1, Seal(a, 2, b.Salt)));
        // With a forged address it keeps the boot from being let in anew there, and from speaking of keys in the join tier.
        Assert.Equal(from == 1 ? RejectReason.Replay : null, Open(b, 1, Seal(a, 2, null)));
        var said = Seal(a, 2, b.Salt);
        Assert.Null(Open(b, 1, said));
        Assert.Null(Open(b, 9, Seal(thief, 2, null)));
        Assert.Equal(RejectReason.Replay, Open(b, 1, said));
    }

    /// <summary>Its hello opens from anywhere. Told again from elsewhere, it had the receiver forget what else it had heard of the boot.</summary>
    [Fact]
    public void A_hello_that_is_told_again_from_elsewhere_lets_nothing_else_be_told_again()
    {
        var (a, b) = (Gate(1), Gate(2));
        var (hello, said) = (Seal(a, 2, null), Seal(a, 2, b.Salt));
        Assert.Null(Open(b, 1, hello));
        Assert.Null(Open(b, 1, said));
        Assert.Null(Open(b, 9, hello));
        Assert.Equal(RejectReason.Replay, Open(b, 1, said));
        Assert.Equal(RejectReason.Replay, Open(b, 1, hello));
    }

    private static void Give(params FrameGate[] gates)
    {
        foreach (var gate in gates)
        {
            var generation = Generation.Mint(Now, 9, 1, 1, [.. Enumerable.Repeat((byte)3, 32), .. new byte[32]]);
            gate.Ring.Add(Now, generation);
            gate.Ring.Activate(Now, generation);
        }
    }

    private static FrameGate Gate(int host, int boot = 0, byte secret = 7, string bloc = "bloc", string name = "test", bool members = false)
    {
        var bootSecret = new byte[FlockSelf.BootSecretBytes];
        bootSecret[0] = (byte)(boot == 0 ? host : boot);
        var self = new FlockSelf { Name = "n", Address = TestFlock.AddressOf(host), PublicKey = new byte[91], BootSecret = bootSecret };
        return new FrameGate(self, new FlockCredentials(name, new BlocId(bloc), Enumerable.Repeat(secret, 32).ToArray()), new AesFrameCipherSource(), 16, (_, _) => members);
    }

    private static byte[] Seal(FrameGate gate, int to, ulong? salt, byte[]? said = null)
    {
        var frame = new byte[IConfab.MaxDatagramBytes];
        return frame[..gate.Seal(Now, TestFlock.AddressOf(to), salt, said ?? Said, frame)];
    }

    private static RejectReason? Open(FrameGate gate, int from, byte[] frame, Instant? at = null, byte[]? said = null) =>
        gate.TryOpen(at ?? Now, TestFlock.AddressOf(from), frame, new byte[FrameHeader.MaxPayloadBytes], out _, out var payload, out var reason) && payload.SequenceEqual(said ?? Said) ? null : reason;
}
