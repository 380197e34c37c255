using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Healing;

public sealed class PortHoldTests
{
    private const string Proxy = "run proxy1 {\nexec \"/proxy\"\nfile \"conf\" from \"t\"\non change signal HUP\n}\n";

    private readonly SimulatedFlock _flock = new(1);

    private static string Server(string name, string program = "/web") =>
        $"run {name} {{\nexec \"{program}\"\nport http = 8080\n}}";

    [Fact]
    public void Another_service_gets_a_listed_fixed_port_only_when_templates_have_dropped_it()
    {
        Replace(Server("bank1"), template: "${each.old1}");

        _flock.Run(75);
        Assert.Empty(_flock.Running("bank1"));
        Assert.Contains(
            "port 8080, which a template may still list",
            _flock.State.Instances.Single(it => it.Name == "bank1").Status.Reason
        );
        _flock.Run(20);
        Assert.Equal(1, _flock.Serving("bank1"));
    }

    [Fact]
    public void A_port_that_no_template_lists_is_given_at_once()
    {
        Replace(Server("bank1"), template: "${each.other1}");

        Assert.Equal(1, _flock.Serving("bank1"));
    }

    [Fact]
    public void A_listed_service_does_not_wait_for_its_own_port()
    {
        Replace(Server("old1", "/new"), template: "${each.old1}");

        Assert.Equal((1, "done"), (_flock.Serving("old1"), _flock.Proctor.Snapshot.Outcomes["old1"].Rollout!.State));
    }

    private void Replace(string statement, string template)
    {
        _flock.Apply(Proxy + Server("old1"), template);
        _flock.Run(200);
        Assert.Equal(1, _flock.Serving("old1"));
        _flock.Apply(Proxy + statement, template);
        _flock.Run(statement.Contains("old1") ? 30 : 8);
    }
}
