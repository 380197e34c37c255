using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Sameness;

/// <summary>Runs <c>compose.yaml</c> under Docker and under Crux, and compares what its containers see.</summary>
public sealed class SamenessTests
{
    private const string Consent = """
        mount "$LAB/crux-mounts"
        device "/dev/zero"
        capability NET_ADMIN
        mount "/" read-only
        mount "/proc" read-only
        mount "/sys" read-only
        pid host
        host-gateway
        """;

    private const string Life = "life",
        Unwatched = "unwatched",
        Job = "job";

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_container_sees_the_same_as_under_Docker_except_for_the_deliberate_differences()
    {
        await using var engines = await TwoEngines.StartAsync("same", Consent);
        await PrepareAsync(engines);
        var services = await engines.Docker.RunAsync("docker-compose config --services 2>/dev/null");

        var (docker, crux) = await engines.WithBothAsync(engine =>
            ObserveAsync(engine, services.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        );

        var differences = Difference.Between(docker, crux).ToList();
        var unexplained = differences.Where(it => !DeliberateDifference.All.Any(rule => rule.Explains(it))).ToList();
        var facts = docker.Values.Sum(output => Difference.FactsIn(output).Count);
        TestContext.Current.TestOutputHelper?.WriteLine($"{facts} facts of {docker.Count} services are compared.");
        Assert.True(unexplained.Count == 0, Difference.Describe(unexplained));
        Assert.DoesNotContain(DeliberateDifference.All, rule =>
            !rule.IsUpToMachine && !differences.Exists(rule.Explains)
        );
    }

    [Fact]
    public void The_guide_lists_exactly_the_deliberate_differences()
    {
        var guide = File.ReadAllText(Path.Combine(Programs.Root, "docs/guides/compose.md"));
        var section = guide.Split("\n## ").Single(text => text.StartsWith("What differs\n", StringComparison.Ordinal));

        var rows = Regex
            .Matches(section, @"^\| \*\*(.+?)\*\*", RegexOptions.Multiline)
            .Select(row => row.Groups[1].Value);

        Assert.Equal(DeliberateDifference.All.Select(rule => rule.Name).Distinct(), rows);
    }

    private static async Task PrepareAsync(TwoEngines engines)
    {
        var sources = ProbeImages.Sources;
        await engines.Shell.RunAsync(
            $"""
            gcc -static -Os -s -o calls {sources}/calls.c
            gcc -static -Os -s -o peer {sources}/peer.c -lresolv
            sh {sources}/project.sh $LAB/crux 10.77.0.1
            sh {sources}/project.sh $LAB/docker 10.77.0.2
            """
        );
        ProbeImages.Build(engines.Lab);
        foreach (var name in ProbeImages.Settings.Keys)
            await LabRegistry.PushAsync(engines.Shell, name, $"{name}:1");
    }

    private static async Task<Dictionary<string, string>> ObserveAsync(Engine engine, string[] services)
    {
        await engine.RunAsync(engine.Up);
        Dictionary<string, string> reports = [];
        foreach (var service in services.Except([Life, Unwatched, Job, .. PeerStory.Services]))
        {
            var log = $"{service}.log";
            await engine.UntilAsync(
                $"{Engine.For(engine.Logs, service)} >{log}; grep -q '@ end = reached' {log} || ! cat {log}"
            );
            reports[service] = await File.ReadAllTextAsync(Path.Combine(engine.Folder, log));
        }
        reports["process"] += await engine.RunAsync($"{Engine.For(engine.Exec, "process")} /probe exec");
        await engine.RunAsync($"{Engine.For(engine.Exec, "network")} /bin/sh -c 'echo 192.0.2.8 edited >>/etc/hosts'");
        reports["beside"] += await engine.RunAsync(
            $"{Engine.For(engine.Exec, "beside")} /bin/sh -c 'echo @ edits of the other service = $(grep -c edited /etc/hosts)'"
        );
        reports[Life] = await LiveAsync(engine);
        // Not earlier, because an update waits until all are healthy.
        var peers = PeerStory.ObserveAsync(engine);
        reports[Unwatched] = await CrashUnwatchedAsync(engine);
        reports[Job] = $"@ runs = {await engine.RunAsync($"{Engine.For(engine.Logs, Job)} | grep -cw ran")}";
        return reports.Concat(await peers).ToDictionary();
    }

    // Run 1 crashes, run 2 is restarted, run 3 is updated.
    private static async Task<string> LiveAsync(Engine engine)
    {
        var inside = Engine.For(engine.Exec, Life);
        await engine.RunAsync($"{inside} /bin/sh -c ': >/crash' || true");
        await engine.UntilAsync(IsInRun(engine, Life, 2));
        await engine.UntilAsync(Engine.For(engine.Restart, Life));
        await engine.UntilAsync(IsInRun(engine, Life, 3));
        await engine.RunAsync($"sed -i s/VERSION=1/VERSION=2/ .env; {engine.Up}");
        await engine.UntilAsync(IsInRun(engine, Life, 4));
        return await engine.RunAsync($"{inside} /bin/sh -c 'cat /named/report /named/check'");
    }

    // The update has ended its first run.
    private static async Task<string> CrashUnwatchedAsync(Engine engine)
    {
        var inside = Engine.For(engine.Exec, Unwatched);
        await engine.UntilAsync(IsInRun(engine, Unwatched, 2));
        var report = await engine.RunAsync($"{inside} /bin/sh -c 'cat /named/report'");
        await engine.RunAsync($"{inside} /bin/sh -c ': >/crash' || true");
        var restarted = $"{IsInRun(engine, Unwatched, 3)} && echo @ after a crash = restarted";
        var ended = $"{Engine.For(engine.HasEnded, Unwatched)} && echo @ after a crash = ended";
        return report + await engine.UntilAsync($"{{ {restarted}; }} || {{ {ended}; }}");
    }

    private static string IsInRun(Engine engine, string service, int run) =>
        $"{Engine.For(engine.Exec, service)} /bin/sh -c 'grep -x {run} /named/runs'";
}
