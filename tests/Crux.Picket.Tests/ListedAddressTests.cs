using System.Net;
using Crux.Machines.Registry;
using Crux.Picket.Discovery;

namespace Crux.Picket.Tests;

/// <summary>When the last address of a service leaves a template.</summary>
public sealed class ListedAddressTests
{
    private const string Address = "10.0.0.2:21000";

    private static readonly ServiceEntry Entry = new()
    {
        Node = NodeId.FromPublicKey([2]),
        InstanceId = "a",
        Group = "lab",
        Instance = InstanceName.Parse("web1_0"),
        Address = NetAddress.From(IPEndPoint.Parse(Address)),
        NodeName = "n2",
        KeyHash = default,
        Status = ServiceStatus.Serving,
    };

    private static readonly GroupSnapshot Whole = new()
    {
        Group = "lab",
        Self = NodeId.FromPublicKey([1]),
        Members =
        [
            new Member
            {
                Id = Entry.Node,
                Name = "n2",
                Address = Entry.Address,
                Incarnation = 1,
            },
        ],
        Grade = LeaderGrade.Fenced,
    };

    private readonly ListedAddresses _listed = new();

    [Fact]
    public void The_address_of_a_deleted_service_goes()
    {
        Assert.Equal([Address, Address, Address, ""], [At(0, Entry), At(1), At(10), At(11)]);
        Assert.Equal(Address, At(12, Entry));
    }

    [Fact]
    public void An_unhealthy_instance_stays_and_one_that_crashed_outlasts_its_back_off()
    {
        var unhealthy = Entry with { Status = ServiceStatus.Unhealthy };
        Assert.Equal(
            [Address, Address, Address, Address, ""],
            [At(0, Entry), At(1, unhealthy), At(900, unhealthy), At(950), At(961)]
        );
    }

    [Fact]
    public void An_instance_stays_while_its_daemon_is_away_and_has_time_to_register_again()
    {
        var away = Whole with { Members = [] };
        Assert.Equal([Address, Address, Address], [At(0, Entry), At(1, view: away), At(500, view: away)]);
        Assert.Equal([Address, Address], [At(501), At(510)]);
        Assert.Equal([Address, ""], [At(511, view: away), At(1111, view: away)]);
    }

    [Fact]
    public void Neither_an_outage_of_the_registry_nor_a_minority_empties_a_template()
    {
        Assert.Equal([Address, Address], [At(0, Entry), At(1)]);
        Assert.Null(At(1000, steward: StewardPhase.Absent));
        Assert.Null(At(2000, steward: StewardPhase.Rebuilding));
        Assert.Null(At(3000, view: Whole with { Grade = default }));
        Assert.Equal([Address, ""], [At(4000), At(4010)]);
    }

    [Fact]
    public void A_service_that_was_deleted_while_this_daemon_was_away_goes_too()
    {
        Assert.Equal([null, null, ""], [At(0), At(59), At(60)]);
    }

    private string? At(
        int second,
        ServiceEntry? entry = null,
        GroupSnapshot? view = null,
        StewardPhase steward = StewardPhase.Ready
    )
    {
        var ranked = Ranking.Rank(entry is null ? [] : [entry], view ?? Whole);
        var answer = new ReeveAnswer(Selector.Parse("web1"), ranked, 1, steward, IsComplete: true, "");
        return _listed.Update(answer, view ?? Whole, Instant.Zero + TimeSpan.FromSeconds(second));
    }
}
