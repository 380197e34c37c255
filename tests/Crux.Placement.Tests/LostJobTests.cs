using Crux.Intent;
using Crux.Placement.Tests.Alerts;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>Nobody knows how far a <c>once</c> job has come on a node that is silent.</summary>
public sealed class LostJobTests
{
    private const string Server = "run web1",
        Migration = "once job1 {\nexec \"/slow\"\ndeadline 2m\n}";

    private readonly AlertedFlock _site = new(3, Server);
    private readonly SimulatedFlock _flock;

    public LostJobTests() => _flock = _site.Flock;

    private JobRecord Record => _flock.Proctor.Intent.Jobs["job1"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_waits_for_that_node_and_alerts(bool wasLeader)
    {
        _flock.Apply($"{Server}\n{Migration}");
        _flock.RunUntil(() => _flock.Nodes.Exists(node => node.Specs.Any(spec => spec.Job)));
        var host = _flock.Nodes.Single(node => node.Specs.Any(spec => spec.Job));
        host.IsConnected = false;
        if (wasLeader)
            _site.ReplaceLeader();
        _flock.Run(600);

        Assert.Equal((host.Name, 0L), (_flock.Where("job1"), Assert.Single(Record.Runs).EndedUnixMs));
        Assert.Contains(_site.Texts, text => text.Contains("'crux job run job1'", StringComparison.Ordinal));
    }

    [Fact]
    public void Its_success_behind_the_cut_counts_when_the_node_returns()
    {
        _flock.Apply($"{Server}\nonce job1 {{ exec \"/quit\" }}");
        _flock.RunUntil(() => _flock.Nodes.Exists(node => node.Specs.Any(spec => spec.Job)));
        var host = _flock.Nodes.Single(node => node.Specs.Any(spec => spec.Job));
        host.IsConnected = false;
        _flock.Run(120);
        Assert.False(Record.Succeeded);

        host.IsConnected = true;
        _flock.Run(10);
        Assert.Equal((true, 2), (Record.Succeeded, _flock.Nodes.Sum(node => node.StartRequests)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_runs_elsewhere_once_the_node_is_forgotten_or_an_operator_asks(bool forgets)
    {
        _flock.Apply($"{Server}\n{Migration}");
        _flock.Run(5);
        var host = _flock.Running("job1").Single().Node;
        host.IsConnected = false;
        _flock.Run(30);

        if (forgets)
            _flock.Write(IntentKeys.Nodes + host.Id, null);
        else
            _flock.Write(IntentKeys.JobRequests + "job1", []);
        _flock.Run(5);
        Assert.Equal(2, _flock.Running("job1").Count);

        host.IsConnected = true;
        _flock.Run(2);
        Assert.NotEqual(host, Assert.Single(_flock.Running("job1")).Node);
    }

    [Fact]
    public void A_job_that_has_not_begun_waits_for_no_node()
    {
        _flock.Apply($"{Server}\nonce job1 after db1 {{ exec \"/quit\" }}");
        _flock.Run(10);
        _flock.Nodes.Single(node => node.Id == _flock.Proctor.Snapshot.Outcomes["job1"].Plan!.Slots[0].Node).PowerOff();
        _flock.Apply("run db1 { exec \"/db\" }", name: "data");
        _flock.Run(60);

        Assert.True(Record.Succeeded);
    }
}
