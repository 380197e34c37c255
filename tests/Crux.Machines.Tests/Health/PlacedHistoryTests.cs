using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Machines.Tests.Registry;

namespace Crux.Machines.Tests.Health;

/// <summary>The history of a service that a list runs counts the instances that proctor counts.</summary>
public sealed class PlacedHistoryTests
{
    private const long Hour = 3_600_000;
    private const string Instance = "web1_1";

    private readonly List<HealthRecord> _records = [];
    private readonly HealthminderMachine _machine = New();
    private Dictionary<string, PlacedService> _services = [];

    [Fact]
    public void An_instance_that_never_registers_is_down_where_it_crashes_also_beside_one_that_serves()
    {
        Up(0, 1, "a");
        Up(0, 2, "b");
        Up(0, 2, "c");
        Assert.Equal((3, 3), (Service(Hour).Up, Service(Hour).Expected));

        Gone(Hour, 1, "a", DepartureKind.Failed);
        Expect(Hour, new(2, 3, true) { Failed = [Gap(1)] });
        Expect(2 * Hour, new(2, 3, true) { Failed = [Gap(3)] });
        Expect(3 * Hour, new(2, 3, true) { Awaited = PlaceGap.Nowhere(Gap(1).Subject.Instance, 1, "starting") });
        Expect(4 * Hour, new(2, 3, true) { Failed = [Gap(2)] });

        var line = Service(16 * Hour);
        Assert.Equal((2, 3, "crashing", 15 * Hour), (line.Up, line.Expected, line.Condition, line.Tally.DownMs));
        Assert.Equal(
            [("(no node)", 0, 0), ("node1", 0, 0), ("node2", 2, 3), ("node3", 0, 0)],
            Report(_machine, HealthLevel.Place, 16 * Hour).Select(it => (it.Node, it.Up, it.Expected))
        );

        Up(16 * Hour, 2, "d");
        Expect(16 * Hour, new(3, 3, false));
        var follower = New();
        Assert.All(_records, record => Assert.True(follower.Take(record)));
        var tally = Report(follower, HealthLevel.Service, 100 * Hour)[0].Tally;
        Assert.Equal((285 * Hour, 15 * Hour), (tally.UpMs, tally.DownMs));
    }

    [Fact]
    public void A_service_on_all_nodes_is_not_missed_on_a_lost_one()
    {
        Up(0, 1, "a");
        Up(0, 2, "b");
        Gone(Hour, 2, "b", DepartureKind.Lost);
        Expect(Hour + 1_000, new(2, 2, false));
        Expect(Hour + 3_000, new(1, 1, false));

        Assert.Equal(3_000, Service(9 * Hour).Tally.DownMs);
    }

    [Fact]
    public void A_planned_restart_is_no_outage()
    {
        Up(0, 1, "a");
        Gone(Hour, 1, "a", DepartureKind.Left);
        Expect(Hour, new(0, 1, false) { Awaited = PlaceGap.Nowhere(Gap(1).Subject.Instance, 1, "starting") });

        Assert.Equal(0, Service(2 * Hour).Tally.DownMs);
    }

    [Fact]
    public void A_service_that_is_deleted_while_it_crashes_is_not_missed()
    {
        Up(0, 1, "a");
        Expect(Hour, new(0, 1, true) { Failed = [Gap(1)] });
        _machine.Expect(Hour + 500, _services = [], _records);
        Gone(Hour + 2_000, 1, "a", DepartureKind.Failed);
        _machine.Expect(Hour + 2_500, _services, _records);

        Assert.Equal(HealthState.Left, Service(2 * Hour).State);
    }

    [Fact]
    public void Summarised_changes_keep_the_time_of_each_instance()
    {
        for (var i = 0; i < 19; i++)
            Up(0, 1, $"i{i}");
        for (var hour = 0; hour < 100; hour++)
            Expect(hour * Hour, hour % 2 == 0 ? new(19, 21, true) { Failed = [Gap(1, 2)] } : new(19, 19, false));

        var tally = Service(100 * Hour).Tally;
        Assert.Equal((1_900 * Hour, 100 * Hour), (tally.UpMs, tally.DownMs));
    }

    private static HealthminderMachine New() => new(1, Group.Name, new HealthHistoryOptions { MaxChangesEach = 16 });

    private static PlaceGap Gap(int node, int count = 1) =>
        new(new(Group.Entry(node, Instance).Instance, Group.Id(node)), $"node{node}", count, "it has crashed");

    private void Up(long at, int node, string id) =>
        _machine.Hear(at, new(0, Group.Entry(node, Instance, id), Departure: null, ""), _records);

    private void Gone(long at, int node, string id, DepartureKind kind) =>
        _machine.Hear(at, new(0, Group.Entry(node, Instance, id), kind, "gone"), _records);

    private void Expect(long at, PlacedService service) =>
        _machine.Expect(at, _services = new() { ["web1"] = service }, _records);

    private HealthLine Service(long until) => Assert.Single(Report(_machine, HealthLevel.Service, until));

    private List<HealthLine> Report(HealthminderMachine machine, HealthLevel level, long until) =>
        [.. machine.Report(new(level, "", "", "", 0, until, 1), _services)];
}
