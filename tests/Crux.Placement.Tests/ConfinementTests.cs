using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>The closed network defaults reach a service when its instances are replaced anyway.</summary>
public sealed class ConfinementTests
{
    private const string Shop = """
        run web1 x2
        run db1 {
          exec "/bin/db"
          network private
        }
        run shipper1 beside db1 { exec "/bin/shipper" }
        """;

    [Theory]
    [InlineData("", "db1", "db1")]
    [InlineData("team", "db1 shipper1 web1", "db1 web1")]
    public void A_new_list_is_confined_and_in_a_horde_private(string horde, string confined, string inPrivate)
    {
        var specs = AppliedList
            .Of(Resolve(horde, Shop, applied: null))
            .Services.ToDictionary(service => HordeNames.LocalOf(service.Name), service => service.SpecFor("id", 0));
        Assert.Equal(confined, string.Join(' ', specs.Where(it => it.Value.Confined).Select(it => it.Key)));
        Assert.Equal(inPrivate, string.Join(' ', specs.Where(it => it.Value.PrivateNetwork).Select(it => it.Key)));
    }

    [Theory]
    [InlineData("", "x2", "x3", "")]
    [InlineData("", "/bin/db", "/bin/db2", "db1")]
    [InlineData("team", "x2", "x3 apart node # a comment", "")]
    [InlineData("team", "x2", "x2 { memory 1GiB }", "web1")]
    [InlineData("team", "x2", "x2\nrun new1 { exec \"/bin/new\" }", "new1")]
    public void A_stored_service_keeps_its_digest_until_it_changes(
        string horde,
        string before,
        string after,
        string confined
    )
    {
        var stored = BodyOf(horde, Shop);
        Assert.Equal(stored, Resolve(horde, Shop, stored));

        var changed = Resolve(horde, Shop.Replace(before, after), stored);
        Assert.Equal(confined, string.Join(' ', changed.Confined));
        var digests = AppliedList.Of(stored).Services.Select(service => service.Digest);
        var replaced = AppliedList.Of(changed).Services.Where(service => !digests.Contains(service.Digest));
        Assert.Equal(confined, string.Join(' ', replaced.Select(service => HordeNames.LocalOf(service.Name))));

        // There is no way back.
        Assert.Equal(changed, Resolve(horde, changed.Source, changed));
        Assert.Equal(changed.Confined.Except(["new1"]), Resolve(horde, Shop, changed).Confined);
    }

    [Fact]
    public void A_version_that_an_update_has_brought_is_no_change()
    {
        var body = BodyOf("team", Shop);
        body.Artifacts[0] = ListFormat.ArtifactOf(SimulatedFlock.Build(2));
        var newer = body.Clone();
        Confinement.Mark(body, [KhanList.Read(Shop).Services[^1]], BodyOf("team", Shop), running: ["web1_2"]);
        Confinement.Mark(newer, [KhanList.Read(Shop).Services[^1]], BodyOf("team", Shop), running: ["web1_1"]);
        Assert.Empty(body.Confined);
        Assert.Equal(["web1"], newer.Confined);
    }

    [Fact]
    public void One_line_opens_the_link_local_addresses_or_the_nodes_network()
    {
        var open = AppliedList.Of(Resolve("", "run web1 {\n network private\n outbound link-local\n}", applied: null));
        Assert.True(open.Services[0].SpecFor("id", 0) is { Confined: true, LinkLocal: true });
        var shared = AppliedList.Of(Resolve("team", "run web1 { network host }", applied: null));
        Assert.True(shared.Services[0].SpecFor("id", 0) is { Confined: true, PrivateNetwork: false });
        Assert.Contains("needs a private network", KhanList.Read("run web1 { outbound link-local }").Errors[0].Message);
    }

    private static ListBody BodyOf(string horde, string text) =>
        new(SimulatedFlock.Body(text)) { Version = ListFormat.VersionFor(horde), Horde = horde };

    private static ListBody Resolve(string horde, string text, ListBody? applied)
    {
        var body = BodyOf(horde, text);
        Confinement.Mark(body, [.. Confinement.Candidates(KhanList.Read(text), body)], applied, running: []);
        return body;
    }
}
