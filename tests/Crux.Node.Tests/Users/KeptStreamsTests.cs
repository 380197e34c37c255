using Crux.Node.Users;

namespace Crux.Node.Tests.Users;

public sealed class KeptStreamsTests : IDisposable
{
    private const int Share = 10, Room = KeptStreams.Free + Share, WindowBytes = 65_535;
    private const uint User = 61_234;

    private readonly UserShares _shares = new(Share);
    private readonly KeptStreams _streams;
    private int _newest = -1;

    public KeptStreamsTests() => _streams = new KeptStreams(_shares, User);

    public enum End
    {
        Answered,
        GivenUp,
        Refused,
        AnsweredEarly,
    }

    private bool IsAllBack
    {
        get
        {
            if (!_shares.TryTake(User, Share))
                return false;
            _shares.Return(User, Share);
            return true;
        }
    }

    [Fact]
    public void A_stream_beyond_the_share_is_one_too_many_and_another_connection_has_its_free_ones()
    {
        using var other = new KeptStreams(_shares, User);

        Assert.Equal(Room, Call(Room + 1));

        for (var i = 0; i <= KeptStreams.Free; i++)
            Assert.Equal(i < KeptStreams.Free, other.TryReceive(new FrameHead(FrameHead.Headers, 0, (2 * i) + 1)));
    }

    [Fact]
    public void Calls_that_are_answered_one_after_the_other_take_nothing()
    {
        Assert.Equal(10 * Room, Call(10 * Room, End.Answered));
        Assert.True(IsAllBack);
    }

    [Theory]
    [InlineData(End.GivenUp)]
    [InlineData(End.Refused)]
    [InlineData(End.AnsweredEarly)]
    public void Streams_that_are_reset_count_for_a_whole_period(End end)
    {
        Assert.Equal(Room, Call(Room, end));

        Wait(periods: 1);
        Assert.False(_shares.TryTake(User));
        Wait(periods: 1);
        Assert.True(IsAllBack);
    }

    [Fact]
    public void A_stream_counts_until_its_last_frame_is_sent_and_then_until_the_connection_ends_at_most()
    {
        Call(Room);
        for (var stream = 1; stream <= _newest; stream += 2)
        {
            _streams.TryReceive(new FrameHead(FrameHead.Data, FrameHead.EndOfStream, stream));
            _streams.Send(new FrameHead(FrameHead.Headers, 0, stream));
        }

        Wait(periods: 5);
        Assert.False(_shares.TryTake(User));
        _streams.Dispose();
        Assert.Equal(0, Call(1));
        Assert.True(IsAllBack);
    }

    [Fact]
    public void Nothing_is_given_back_behind_a_full_socket_nor_to_one_who_reads_a_little()
    {
        Call(Room, End.GivenUp);

        for (var i = 1; i <= 5 * KeptStreams.CalmLooks; i++)
        {
            _streams.IsSocketFull = i % KeptStreams.CalmLooks == 0;
            _streams.Look();
        }
        Assert.False(_shares.TryTake(User));

        _streams.IsSocketFull = false;
        Wait(periods: 2);
        Assert.True(IsAllBack);
    }

    [Fact]
    public void Nothing_is_given_back_until_the_window_of_the_connection_opens()
    {
        Call(Room, End.GivenUp);
        _streams.Send(new FrameHead(FrameHead.Data, 0, 1, WindowBytes));

        _streams.TryReceive(new FrameHead(FrameHead.WindowUpdate, 0, 1, WindowBytes));
        Wait(periods: 5);
        Assert.False(_shares.TryTake(User));

        _streams.TryReceive(new FrameHead(FrameHead.WindowUpdate, 0, 0, 1));
        Wait(periods: 2);
        Assert.True(IsAllBack);
    }

    [Theory]
    [InlineData(WindowBytes - 1, true)]
    [InlineData(WindowBytes, false)]
    public void One_connection_may_give_up_call_after_call_while_its_window_is_open(int sentBytes, bool may)
    {
        using var streams = new KeptStreams(new UserShares(KeptStreams.MaxOfUser), User);
        streams.Send(new FrameHead(FrameHead.Data, 0, 1, sentBytes));

        var numbers = Enumerable.Range(0, 2 * KeptStreams.MaxOfUser).Select(i => (2 * i) + 1);

        Assert.Equal(may, numbers.All(stream => streams.TryReceive(new FrameHead(FrameHead.Headers, 0, stream)) && streams.TryReceive(new FrameHead(FrameHead.Reset, 0, stream))));
    }

    public void Dispose() => _streams.Dispose();

    /// <summary>How many were let in.</summary>
    private int Call(int count, End? end = null)
    {
        for (var i = 0; i < count; i++)
        {
            if (!_streams.TryReceive(new FrameHead(FrameHead.Headers, 0, _newest += 2)))
                return i;
            if (end is End.Answered or End.AnsweredEarly)
                _streams.Send(new FrameHead(FrameHead.Headers, FrameHead.EndOfStream, _newest));
            if (end is End.Refused or End.AnsweredEarly)
                _streams.Send(new FrameHead(FrameHead.Reset, 0, _newest));
            // The library of .NET also resets streams that have ended.
            if (end is End.GivenUp or End.Answered)
                _streams.TryReceive(new FrameHead(FrameHead.Reset, 0, _newest));
        }
        return count;
    }

    private void Wait(int periods)
    {
        for (var i = 0; i < periods * KeptStreams.CalmLooks; i++)
            _streams.Look();
    }
}
