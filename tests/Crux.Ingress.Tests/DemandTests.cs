using Crux.Ingress.Serving;

namespace Crux.Ingress.Tests;

/// <summary>The queue of a service that sleeps.</summary>
public sealed class DemandTests
{
    private readonly Demand _demand;
    private int _reports;

    public DemandTests() => _demand = new(() => _reports++) { Rule = new() { Sleeps = true } };

    [Fact]
    public void A_request_is_reported_once_after_it_has_ended_and_at_once_if_it_finds_no_instance()
    {
        _demand.Enter(hasInstance: true);
        _demand.Leave();
        Assert.Equal((0, 0), (Take()?.Open, _reports));
        Assert.Null(Take());

        _demand.Enter(hasInstance: false);
        Assert.Equal((1, 1, 1), (Take()?.Open, Take()?.Open, _reports));
    }

    [Fact]
    public async Task The_queue_has_a_limit_and_a_change_lets_all_try_again()
    {
        var waits = Enumerable.Range(0, Demand.MaxQueued + 1).Select(_ => WaitAsync(TimeSpan.Zero)).ToList();
        _demand.NoteChange();

        Assert.Contains("already wait", await waits[^1]);
        Assert.All(await Task.WhenAll(waits[..^1]), Assert.Null);
    }

    [Fact]
    public async Task A_request_fails_with_the_reason_when_it_has_waited_too_long_or_the_start_has_failed()
    {
        Assert.Contains("within 60 s", await WaitAsync(Demand.MaxWait));

        _demand.Rule = new() { Sleeps = true, WakeProblem = "web1.0 has crashed" };
        Assert.Contains("web1.0 has crashed", await WaitAsync(TimeSpan.Zero));

        _demand.Rule = new() { Requests = 5 };
        Assert.Equal("", await WaitAsync(TimeSpan.Zero));
    }

    [Fact]
    public void A_failed_wake_is_not_blamed_on_an_instance_that_stopped_when_the_service_fell_asleep()
    {
        Backend[] one = [new(new(), new("web1", ""), (_, _) => throw new IOException())];
        var stopped = new BackendChoice(offered: [], vanished: one, isComplete: true);
        var offered = new BackendChoice(offered: one, vanished: [], isComplete: true);

        Assert.Equal("Too late.", stopped.JoinProblems("Too late.", "No answer."));
        Assert.Equal("No answer.", stopped.JoinProblems("", "No answer."));
        Assert.Equal("Too late. No answer.", offered.JoinProblems("Too late.", "No answer."));
    }

    private ServiceDemand? Take() => _demand.Take("web1", unanswered: 0, hasInstance: true);

    private Task<string?> WaitAsync(TimeSpan waited) =>
        _demand.WaitAsync(_demand.Changed, waited, TestContext.Current.CancellationToken);
}
