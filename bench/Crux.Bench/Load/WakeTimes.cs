using Crux.Bench.Ingress;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Load;

/// <summary>Times the first request to a sleeping container, in turns with <c>docker start</c> of the same image.</summary>
internal sealed class WakeTimes(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Rounds = 15,
        AimMs = 250;
    private const double AimRatio = 0.5;

    private const string List = """
        run box1 where name == "node3" {
          image "./box"
          network private
          port http = 80
          route "http://box.internal"
          sleep after 1s
        }
        """;

    private const string Request =
        "curl -sf --noproxy '*' -o /dev/null -w '%{time_total}' -H 'Host: box.internal' 10.77.0.1";

    /// <summary>For the last stop to end, and for the flock to be at rest.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    public async Task<Row> CompareAsync()
    {
        if (!DockerEngine.IsInstalled)
            throw new InvalidOperationException("Docker is missing. 'bench/run load' unpacks it.");
        await using var other = await NetLab.CreateAsync(1, cancellationToken);
        WriteImage(flock.Lab);
        WriteImage(other);
        await using var docker = await DockerEngine.StartAsync(other.Directory, other.Hosts[0], cancellationToken);
        await DockerAsync("skopeo copy -q oci:box docker-archive:box.tar:box:1; docker load -q -i box.tar");
        await DockerAsync("docker create --init --name box box:1");
        await crux.ApplyAsync("box", List, cancellationToken);

        var times = new List<(double Crux, double Docker)>();
        // The first round of each is not counted.
        while (times.Count <= Rounds)
        {
            await OnClientAsync($"until {crux.Command} ps box1 | grep -q asleep; do sleep 1; done");
            await Task.Delay(Rest, cancellationToken);
            var ours = 1_000 * IngressLab.Number(await OnClientAsync(Request), @"^([\d.]+)");
            await Task.Delay(Rest, cancellationToken);
            var output = await DockerAsync(
                "began=$(date +%s%N); docker start box; echo took $(($(date +%s%N) - began)); docker kill box"
            );
            times.Add((ours, IngressLab.Number(output, @"^took (\d+)") / 1e6));
        }
        await crux.CruxAsync(["delete", "box", "--wait"], cancellationToken);

        var counted = times[1..];
        var (median, theirs) = (
            ProgramsContest.Median(counted.Select(it => it.Crux)),
            ProgramsContest.Median(counted.Select(it => it.Docker))
        );
        return new(
            "the first request to a sleeping container on another node, with the start of busybox httpd",
            FormattableString.Invariant(
                $"{ProgramsContest.Ratio((median, theirs), "docker start", "ms")}; {counted.Max(it => it.Crux):0} ms at worst"
            ),
            FormattableString.Invariant($"<= {AimMs} ms, and <= {AimRatio}x"),
            median <= AimMs && median <= AimRatio * theirs
        );

        Task<string> DockerAsync(string script) => docker.RunAsync(other.Directory.FullName, script, cancellationToken);
    }

    private static void WriteImage(NetLab lab) =>
        _ = new TestImage(
            lab.Directory.In("box"),
            """{"Cmd": ["/bin/busybox", "httpd", "-f", "-h", "/www"]}""",
            [
                ["www/index.html = awake"],
            ]
        );

    private Task<string> OnClientAsync(string script) =>
        ProgramsContest.ShellAsync(flock.Lab, 1, script, cancellationToken);
}
