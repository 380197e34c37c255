using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>An operator wants to know what is lost between two members.</summary>
public sealed class LineStories
{
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(10);

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0.3, 0)]
    [InlineData(0, 0.3)]
    [InlineData(0.3, 0.3)]
    [InlineData(0.9, 0)]
    [InlineData(0, 0.9)]
    public void The_two_ways_are_told_apart(double there, double back)
    {
        var flock = DepartureStories.Settled(5, 1);
        var (asker, member) = (flock.Nodes[0], flock.Nodes[1]);
        var random = new SeededRandom(1);
        flock.Filter = (from, to, _) => random.NextDouble() >= (from == asker && to == member.Address ? there : from == member && to == asker.Address ? back : 0);

        var report = Test(flock, asker, member);

        Assert.InRange(report.Probes, LineTest.Enough, 2 * LineTest.Enough);
        // Two probes of one turn may overtake each other.
        Assert.Equal(there, 1 - (report.Arrived!.Value / (double)report.Probes), there == 0 ? 0.021 : 0.1);
        Assert.Equal(back, 1 - (report.Answered / (double)report.Arrived.Value), back == 0 ? 0.021 : 0.1);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(25)]
    public void Of_a_member_that_dies_no_way_is_blamed(int answeredTurns)
    {
        var flock = DepartureStories.Settled(5, 1);
        var (asker, member, turns) = (flock.Nodes[0], flock.Nodes[1], 0);

        var report = Test(flock, asker, member, () => member.IsDead = turns++ > answeredTurns);

        Assert.Null(report.Arrived);
        Assert.Equal(2 * answeredTurns, report.Answered);
        Assert.InRange(report.Probes, 290, 500);
    }

    [Fact]
    public void Answers_that_are_late_are_not_lost()
    {
        var flock = DepartureStories.Settled(5, 1);
        var (asker, member, held) = (flock.Nodes[0], flock.Nodes[1], new Queue<(Instant Due, byte[] Bytes)>());
        flock.Filter = (from, to, bytes) =>
        {
            if (from == member && to == asker.Address)
                held.Enqueue((flock.Now + TimeSpan.FromMilliseconds(250), bytes));
            return from != member || to != asker.Address;
        };

        var report = Test(flock, asker, member, () =>
        {
            while (held.TryPeek(out var first) && first.Due <= flock.Now)
                flock.Inject(asker.Address, member.Address, held.Dequeue().Bytes);
        });

        Assert.InRange(report.Answered, Math.Max(LineTest.Enough, report.Probes) - 2, report.Probes);
    }

    [Fact]
    public void What_is_lost_before_the_first_answer_counts()
    {
        var flock = DepartureStories.Settled(5, 1);
        var (asker, member, turns) = (flock.Nodes[0], flock.Nodes[1], 0);

        var report = Test(flock, asker, member, () => member.IsDeaf = turns++ <= 20);

        Assert.Equal((null, 40), (report.Arrived, report.Probes - report.Answered));
    }

    /// <summary>The count there has sixteen bits, and begins anew where the member has forgotten this node.</summary>
    [Theory]
    [InlineData(65_500, false)]
    [InlineData(700, true)]
    public void A_count_that_begins_anew_is_no_loss(int heard, bool forgets)
    {
        var member = new Slot(new(TestFlock.AddressOf(2), MemberRecord.FirstLife, RecordStatus.Alive, 2), Instant.Zero);
        var test = new LineTest(member, Instant.Zero);
        while (test.GoesOn(Instant.Zero))
        {
            heard = forgets && member.ProbesSent == 50 ? 1 : heard + 1;
            test.OnAnswer(member.ProbesSent++, (ushort)heard);
        }

        Assert.Equal(new(member.Address, 100, 100, 100), test.Report);
        Assert.Equal(forgets ? 151u : 101u, member.ProbesSent);
    }

    /// <summary>What came back to the doctor's hellos was counted for the proof, and the hellos were not.</summary>
    [Fact]
    public void The_doctor_gets_no_sick_node_let_in_again()
    {
        var flock = DepartureStories.Settled(5, 1);
        var (sick, well, random) = (flock.Nodes[0], flock.Nodes[1], new SeededRandom(1));
        flock.Filter = (_, to, _) => to != sick.Address || random.NextDouble() >= 0.8;
        Assert.True(flock.RunUntil(() => sick.Events.Exists(entry => entry.News is SelfEvicted), TimeSpan.FromSeconds(30)));

        for (var turn = 0; turn < 2_000; turn++, flock.Run(Turn))
        {
            flock.Approach(sick, well.Address);
            Assert.Equal(Untested.NoMember, flock.TestLine(sick, well.Address)?.Untested);
            Assert.Null(well.View.Find(sick.Id));
        }
    }

    [Fact]
    public void Who_asks_often_and_about_all_sends_no_more_for_that()
    {
        var flock = DepartureStories.Settled(12, 1);
        var asker = flock.Nodes[0];
        var before = asker.Machine.Counters.Sent;
        for (var turn = 0; turn < 300; turn++)
        {
            foreach (var member in flock.Nodes)
                flock.TestLine(asker, member.Address);
            flock.Run(TimeSpan.FromMilliseconds(1));
        }

        var inATurn = (asker.Machine.UsualLines.Count + LineTests.MaxOthers) * LineTests.ProbesInATurn;
        Assert.InRange(asker.Machine.Counters.Sent - before, 29 * inATurn, 30 * inATurn);
        Assert.All(asker.Machine.UsualLines, member => Assert.Null(flock.TestLine(asker, member)));
    }

    /// <summary>Any user of a machine may run the doctor without end. With the first two seeds a trial took the probes that it lost for time, and a member for deaf.</summary>
    [Theory]
    [InlineData(3, 4)]
    [InlineData(5, 14)]
    [InlineData(18, 1)]
    [Trait("Length", "Long")]
    public void Tests_without_end_get_nobody_evicted_and_keep_nobody_who_is_dead(int nodes, ulong seed)
    {
        var flock = DepartureStories.Settled(nodes, seed);
        var (dead, random) = (flock.Nodes[1], new SeededRandom(seed));
        flock.Filter = (_, to, _) => to == dead.Address ? flock.Now.Ticks % (4 * TimeSpan.TicksPerSecond) >= 1.5 * TimeSpan.TicksPerSecond : random.NextDouble() >= 0.1;
        TestWithoutEnd(flock, seconds: 60);
        Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft));

        dead.IsDead = true;
        TestWithoutEnd(flock, seconds: 6);
        Assert.All(flock.Living, node => Assert.Equal(nodes - 1, node.View.Size));
    }

    [Fact]
    public void A_report_is_shared_for_a_moment_and_then_made_anew()
    {
        var flock = DepartureStories.Settled(3, 1);
        var (asker, member) = (flock.Nodes[0], flock.Nodes[1]);
        var report = Test(flock, asker, member);

        flock.Run(LineTests.Rest / 2);
        Assert.Same(report, flock.TestLine(asker, member.Address));
        flock.Run(LineTests.Rest * 0.6);
        Assert.Null(flock.TestLine(asker, member.Address));
    }

    [Fact]
    public void A_member_that_runs_late_is_spared_and_tests_nobody()
    {
        var flock = DepartureStories.Settled(3, 1);
        var (asker, slow) = (flock.Nodes[0], flock.Nodes[1]);
        StutterStories.Stutter(flock, 0.9, 3, seconds: 20, [slow]);

        Assert.Equal(Untested.MemberRunsLate, flock.TestLine(asker, slow.Address)?.Untested);
        Assert.Equal(Untested.SelfRunsLate, flock.TestLine(slow, asker.Address)?.Untested);
    }

    [Fact]
    public void Nothing_is_sent_to_who_is_no_member()
    {
        var flock = DepartureStories.Settled(3, 1);
        var asker = flock.Nodes[0];

        Assert.All([asker.Address, TestFlock.AddressOf(99)], address => Assert.Equal(Untested.NoMember, flock.TestLine(asker, address)?.Untested));
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(4, 3)]
    [InlineData(8, 3)]
    [InlineData(30, 3)]
    public void Enough_members_are_asked_to_tell_whose_line_it_is(int nodes, int fewest)
    {
        var flock = DepartureStories.Settled(nodes, 1);

        Assert.All(flock.Nodes, node => Assert.InRange(node.Machine.UsualLines.Distinct().Count(), fewest, LineTests.MaxUsual));
    }

    private static void TestWithoutEnd(TestFlock flock, int seconds)
    {
        for (var until = flock.Now + TimeSpan.FromSeconds(seconds); flock.Now < until; flock.Run(Turn))
        {
            foreach (var node in flock.Living)
            {
                foreach (var member in node.Machine.UsualLines.Append(flock.Nodes[1].Address))
                    flock.TestLine(node, member);
            }
        }
    }

    private static LineReport Test(TestFlock flock, TestNode asker, TestNode member, Action? eachTurn = null)
    {
        for (var until = flock.Now + LineTest.Longest + Turn; flock.Now < until; flock.Run(Turn))
        {
            eachTurn?.Invoke();
            if (flock.TestLine(asker, member.Address) is { } report)
                return report;
        }
        throw new InvalidOperationException("The test did not end in time.");
    }
}
