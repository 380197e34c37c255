using Crux.Monitoring.Surveys;

namespace Crux.Monitoring.Tests;

public sealed class SurveyTests
{
    [Fact]
    public async Task Ten_thousand_nodes_answer_once_each_although_relays_are_down()
    {
        var random = new Random(7);
        var cpu = Enumerable.Range(0, 10_000).ToDictionary(i => $"n{i}", _ => random.NextDouble());
        HashSet<string> down = ["n1", "n2", .. cpu.Keys.Skip(1).Where(_ => random.Next(50) == 0)];
        var callers = new List<string>();
        Task<SurveyReply> RunAsync(string self, SurveyRequest request) =>
            new SurveyTree(
                self,
                _ =>
                    Task.FromResult(
                        new SurveyReply
                        {
                            Answered = 1,
                            Instances =
                            {
                                new InstanceUsage { Node = self, Cpu = cpu[self] },
                            },
                            Calls =
                            {
                                new CallCount { Caller = "web", Count = 2 },
                            },
                        }
                    ),
                async (to, part) =>
                {
                    if (down.Contains(to.Id))
                        return null;
                    callers.Add(self);
                    return await RunAsync(to.Id, part);
                },
                TimeProvider.System
            ).RunAsync(request);

        var reply = await RunAsync(
            "n0",
            new()
            {
                Question = new() { Limit = 20 },
                WithinMs = int.MaxValue,
                Nodes = { cpu.Keys.Select(name => new SurveyNode { Id = name, Name = name }) },
            }
        );

        Assert.Equal((10_000 - down.Count, down.Count, true), (reply.Answered, reply.Missing, reply.Truncated));
        Assert.Contains("n1", reply.MissingNodes);
        Assert.Equal(
            cpu.Keys.Except(down).OrderByDescending(name => cpu[name]).Take(20),
            reply.Instances.Select(it => it.Node)
        );
        Assert.Equal(2UL * (ulong)reply.Answered, Assert.Single(reply.Calls).Count);
        Assert.Equal(SurveyTree.FanOut, callers.CountBy(name => name).Max(it => it.Value));
    }

    [Fact]
    public void An_event_that_several_nodes_saw_is_shown_once_and_a_repeated_one_each_time()
    {
        static SurveyReply Saw(string node, params long[] times) =>
            new()
            {
                Events =
                {
                    times.Select(time => new FlockEvent
                    {
                        Node = node,
                        UnixMs = time,
                        Text = "sealed",
                    }),
                },
            };
        Assert.Equal(
            [90_000, 1_500, 1_000],
            SurveyMerge
                .Of(new() { Limit = 9 }, [Saw("a", 1_500, 1_000), Saw("b", 90_000, 1_010)])
                .Events.Select(it => it.UnixMs)
        );
    }

    [Fact]
    public void The_limit_drops_allowed_calls_before_denied_ones()
    {
        var answer = new SurveyReply
        {
            Calls =
            {
                new CallCount { Outcome = "allowed", Count = 900 },
                new CallCount { Outcome = "denied", Count = 1 },
            },
        };
        Assert.Equal("denied", Assert.Single(SurveyMerge.Of(new() { Limit = 1 }, [answer]).Calls).Outcome);
    }
}
