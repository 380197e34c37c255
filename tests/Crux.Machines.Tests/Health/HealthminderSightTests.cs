using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Machines.Tests.Registry;

namespace Crux.Machines.Tests.Health;

/// <summary>Only a leader looks who is out of sight, and the next one has to go on from there.</summary>
public sealed class HealthminderSightTests
{
    private const long Hour = 3_600_000;

    private readonly List<HealthRecord> _records = [];
    private readonly HealthminderMachine _former = New(), _next = New();

    public HealthminderSightTests()
    {
        _next.Adopt(_former.Export());
        _former.Hear(0, new RegistryNews(0, Group.Entry(2, "galumph2_3"), Departure: null, ""), _records);
        _former.See(Hour, [Group.Id(2)], _records);
        Assert.All(_records, record => Assert.True(_next.Take(record)));
        _next.Lead(edition: 7);
    }

    /// <summary>All were down since they had come up, and the leader learnt that from it.</summary>
    [Fact]
    public void A_voter_that_adopts_a_book_which_has_not_begun_takes_nobody_for_gone()
    {
        var before = Assert.Single(_former.Export().Histories);

        _former.Adopt(New().Export());

        Assert.Equal(before.Changes, Assert.Single(_former.Export().Histories).Changes.ToList());
    }

    /// <summary>The first of them to go made the other one look alive.</summary>
    [Fact]
    public void Of_two_processes_on_a_node_that_is_lost_neither_is_up_once_more()
    {
        _former.Hear(0, new RegistryNews(0, Group.Entry(3, "galumph2_3", "a"), Departure: null, ""), _records);
        _former.Hear(0, new RegistryNews(0, Group.Entry(3, "galumph2_3", "b"), Departure: null, ""), _records);
        _former.See(Hour, [Group.Id(3)], _records);
        _former.Hear(2 * Hour, new RegistryNews(0, Group.Entry(3, "galumph2_3", "a"), DepartureKind.Lost, "its node has left the flock"), _records);
        _former.Hear(2 * Hour, new RegistryNews(0, Group.Entry(3, "galumph2_3", "b"), DepartureKind.Lost, "its node has left the flock"), _records);

        var line = _former.Report(new HealthQuestion(HealthLevel.Place, "", "", "", 0, 3 * Hour, 3)).Single(line => line.Node == "node3");
        Assert.Equal([HealthState.Up, HealthState.Unknown, HealthState.Down], line.Changes.Select(change => change.State));
    }

    /// <summary>It compared with what it had seen itself, which was nobody, and the service stayed unknown for ever.</summary>
    [Fact]
    public void What_was_out_of_sight_when_the_leader_changed_is_back_once_the_next_one_sees_it()
    {
        _next.See(2 * Hour, [], _records);

        Assert.Equal("=?=", TimelineOf(_next, 3));
    }

    [Fact]
    public void What_came_back_under_another_leader_is_out_of_sight_again_where_the_former_one_leads_once_more()
    {
        _next.See(2 * Hour, [], _records);
        Assert.True(_former.Take(_records[^1]));
        _former.Lead(edition: 8);
        _former.See(3 * Hour, [Group.Id(2)], _records);

        Assert.Equal("=?=?", TimelineOf(_former, 4));
    }

    private static HealthminderMachine New() => new(1, Group.Name, new HealthHistoryOptions());

    private static string TimelineOf(HealthminderMachine machine, int hours) =>
        Assert.Single(machine.Report(new HealthQuestion(HealthLevel.Place, "", "", "", 0, hours * Hour, hours))).Timeline;
}
