using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

public sealed class RolloutHistoryTests
{
    private static readonly string[] Statements =
    [
        "x4 {",
        "x7 {\nupdate canary 1 for 5s, 50%, all",
        "on all {\nport http = 80",
        "{\nexclusive",
        "x3 apart node {",
    ];
    private static readonly string[] Programs = ["web", "web", "web", "web", "crash", "hang", "fail", "missing"];

    [Fact]
    public void Under_random_faults_a_rollout_is_never_done_falsely_and_ends_after_healing()
    {
        var seeds = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 1_000 : 25;
        Assert.InRange(Enumerable.Range(0, seeds).Sum(Play), seeds / 2, int.MaxValue);
    }

    // Returns how many rollouts were called done.
    private static int Play(int seed)
    {
        var (random, flock, version) = (new Random(seed), new SimulatedFlock(4), 1);
        var (hosts, done, broken) = (
            new Dictionary<long, List<SimulatedNode>>(),
            new HashSet<long> { 1 },
            new HashSet<string>()
        );
        flock.Apply($"run web1 {Statements[seed % Statements.Length]}\ndeadline 30s\n}}");
        flock.RunUntil("done");
        flock.Invariant = () =>
        {
            Assert.True(
                seed % Statements.Length != 3 || flock.Running("web1").Count <= 1,
                $"Seed {seed}: an exclusive service runs twice."
            );
            // A node that was already lost when a rollout began is no part of it.
            var stored = flock.Proctor.Intent.Rollouts["web1"].Record!.Current;
            hosts[stored.Number + 1] = flock.IsStoreUp
                ? [.. flock.Running("web1").Select(it => it.Node).Where(node => node.IsConnected)]
                : [];
            if (
                flock.Rollout is not { State: "done", Summary: { From.Length: > 0 } summary }
                || !done.Add(summary.Number)
            )
                return;
            var running = hosts[summary.Number].SelectMany(node => node.Running);
            Assert.True(
                running.All(status => status.Instance == summary.To) && !broken.Contains(summary.To),
                $"Seed {seed}: done with {flock.Versions}. {flock.State}"
            );
        };
        flock.Run(1);
        for (var round = 0; round < 12; round++)
        {
            var node = flock.Nodes[random.Next(4)];
            Action[] events =
            [
                Update,
                Update,
                Heal,
                Heal,
                () => Interrupt(() => node.IsConnected = false),
                () => Interrupt(() => node.IgnoresStop = true),
                () => node.IsConnected = false,
                () => node.IsReeveStuck = true,
                () => node.IgnoresStop = true,
                () => flock.IsStoreUp = false,
                () => flock.Write(IntentKeys.Drains + node.Id, []),
                () => flock.Control(random.GetItems(["pause", "promote", "revert"], 1)[0]),
                node.PowerOff,
                flock.ReplaceProctor,
            ];
            events[random.Next(events.Length)]();
            flock.Run(random.Next(3) == 0 ? 0.5 : random.Next(1, 25), delivers: _ => random.Next(8) > 0);
        }
        Heal();
        flock.Run(150);
        var service = flock.State.Services[0];
        // With nothing running there is no way back, so a broken build may stay.
        var isSettled =
            service.Rollout.State is "done" or "reverted"
            && service.Ready == service.Wanted
            && flock.Running("web1").Count == service.Wanted;
        Assert.True(isSettled || service.Rollout.Summary.From.Length == 0, $"Seed {seed}: {flock.State}");
        return done.Count - 1;

        void Update()
        {
            var program = Programs[random.Next(Programs.Length)];
            flock.Update(++version, program);
            if (program is "crash" or "hang" or "missing")
                broken.Add($"web1_{version}");
        }

        // One fault at a random step of a rollout that has the time to end.
        void Interrupt(Action fault)
        {
            Heal();
            flock.Run(1);
            Update();
            flock.Run(random.Next(1, 12));
            fault();
            if (random.Next(2) == 0)
                flock.ReplaceProctor();
            flock.Run(50);
        }

        void Heal()
        {
            flock.IsStoreUp = true;
            flock.Control("resume");
            foreach (var node in flock.Nodes)
            {
                (node.IsConnected, node.IsReeveStuck, node.IgnoresStop) = (true, false, false);
                node.PowerOn();
                flock.Write(IntentKeys.Drains + node.Id, null);
            }
        }
    }
}
