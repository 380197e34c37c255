using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>The doctor asks the nodes of a foreign flock that has long been met, and so has no more reason of its own to say its name.</summary>
public sealed class NameQuestionTests
{
    private static readonly string LongestName = new('n', NameRules.MaxLength);

    private readonly TestFlock _flock = new(1);
    private readonly TestNode _asker, _ofOtherSecret;
    private readonly TestNode[] _strangers;

    public NameQuestionTests()
    {
        _asker = _flock.Start(1);
        _strangers = [.. Enumerable.Range(2, 3).Select(host => _flock.Start(host, bloc: LongestName, flock: LongestName))];
        _ofOtherSecret = _flock.Start(9, secret: [.. Enumerable.Repeat((byte)9, 32)]);
        _flock.Run(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public void Each_answers_in_fewer_bytes_and_the_answer_is_not_answered() => Assert.All(_strangers, stranger =>
    {
        var question = QuestionTo(stranger);
        var answer = Assert.Single(AnswersOf(stranger, _asker, question));
        Assert.Equal(new ForeignSighting(LongestName, LongestName, 0, stranger.Address), _asker.Machine.Examine(_flock.Now, stranger.Address, answer).Stranger);
        Assert.True(answer.Length < question.Length);
        Assert.Empty(AnswersOf(_asker, stranger, answer));
        Assert.Equal(_asker.Address, Assert.Single(stranger.Machine.Foreigners).At);
    });

    [Fact]
    public void A_recorded_question_is_answered_only_so_often()
    {
        var question = QuestionTo(_strangers[0]);
        Assert.InRange(Enumerable.Range(0, 1_000).Sum(_ => AnswersOf(_strangers[0], _asker, question).Count), 1, Beacons.LookBurst);
    }

    [Fact]
    public void Another_secret_answers_nothing() => Assert.Empty(AnswersOf(_ofOtherSecret, _asker, QuestionTo(_ofOtherSecret)));

    [Fact]
    public void What_is_unread_is_known_for_that_flocks_at_each_of_its_addresses()
    {
        foreach (var other in _strangers.Append(_ofOtherSecret))
        {
            AnswersOf(_asker, other, other.Machine.HelloAside(_flock.Now, _asker.Address, other.Outbox)[..^Beacons.QuestionBytes]);
            Assert.Equal(other != _ofOtherSecret, _asker.Machine.Unread.Single(source => source.From == AsideOf(other)).IsNamed);
        }
    }

    private static NetAddress AsideOf(TestNode node) => node.Address.WithPort(40_000);

    private byte[] QuestionTo(TestNode node) => _asker.Machine.HelloAside(_flock.Now, node.Address, _asker.Outbox);

    private List<byte[]> AnswersOf(TestNode receiver, TestNode sender, byte[] datagram)
    {
        var outbox = new FlockOutbox();
        receiver.Machine.Receive(_flock.Now, AsideOf(sender), datagram, outbox);
        return [.. outbox.Datagrams.ToArray().Select(sent => outbox.BytesOf(sent).ToArray())];
    }
}
