using System.Diagnostics;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Starts one Compose project in turns with <c>crux apply</c> and with podman.</summary>
internal static class ComposeContest
{
    private const string Image = "127.0.0.1:5000/app";

    private const string Podman =
        "podman --root pm/root --runroot pm/run --tmpdir pm/tmp --network-config-dir pm/net --storage-driver overlay --runtime crun "
        + "--cgroup-manager cgroupfs --events-backend none";

    private static readonly string[] Services = ["web", "worker", "queue", "cache", "db"];

    public static Bench Bench { get; } =
        new(
            "compose",
            $"Five services of one cached busybox image on one node, {ProgramsContest.Rounds} times each in turns; medians. 'crux apply compose.yaml --wait', "
                + "which also looks five tags up in a local registry, against five 'podman run -d' on a bridge that exists already. "
                + "Needs root and Debian's crun, podman, netavark, iptables, skopeo, docker-registry and busybox-static.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var lab = flock.Lab;
        var crux = new CruxScheduler(flock);
        var file = lab.Directory.In("compose.yaml");
        _ = new TestImage(
            lab.Directory.In("image"),
            """{"Cmd":["/bin/sh","-c","trap exit TERM; sleep 3600 & wait"]}""",
            []
        );
        var placement = "deploy: {placement: {constraints: [node.hostname == node1]}}";
        File.WriteAllText(
            file,
            $"name: shop\nservices:\n{string.Concat(Services.Select(name => $"  {name}: {{image: '{Image}:{name}', {placement}}}\n"))}"
        );
        File.WriteAllText(
            lab.Directory.In("registry.yml"),
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.Directory.In("registry")}}}}}\nhttp: {{addr: '127.0.0.1:5000'}}\n"
        );
        try
        {
            lab.Hosts[0].Start("registry", "docker-registry", ["serve", lab.Directory.In("registry.yml")]);
            await crux.StartAsync(cancellationToken);
            foreach (var name in Services)
                await ShellAsync(
                    $"skopeo copy -q --retry-times 3 --dest-tls-verify=false oci:image docker://{Image}:{name}"
                );
            // crun refuses a machine with both versions of cgroups. The lab's host has its own mounts.
            var id = (await ShellAsync($"umount /sys/fs/cgroup/unified || true; {Podman} pull -q oci:image")).Trim();
            // Another list keeps the image in the flock, as podman's store keeps it.
            await CruxAsync("apply -p keeper");
            var run = $"{Podman} run -d --pull never --network bridge --ulimit nofile=1024 --ulimit nproc=1024";
            var times = new List<(double Ours, double Theirs)>();
            for (var round = 0; round <= ProgramsContest.Rounds; round++)
            {
                var ours = await TimeAsync(() => CruxAsync("apply"));
                await CruxAsync("delete");
                times.Add(
                    (
                        ours,
                        await TimeAsync(() =>
                            ShellAsync(string.Join("; ", Services.Select(name => $"{run} --name {name} {id}")))
                        )
                    )
                );
                await ShellAsync($"{Podman} rm -f -t 1 {string.Join(' ', Services)}");
            }
            var medians = (
                Ours: ProgramsContest.Median(times.Skip(1).Select(it => it.Ours)),
                Theirs: ProgramsContest.Median(times.Skip(1).Select(it => it.Theirs))
            );
            return
            [
                new(
                    "apply of five cached services until all run",
                    ProgramsContest.Ratio(medians, "podman run", "ms"),
                    "<= 0.7x",
                    medians.Ours <= 0.7 * medians.Theirs
                ),
            ];
        }
        finally
        {
            PlacementContest.Kill(lab.Hosts);
            await crux.CleanAsync();
        }

        // On the first node, whose loopback has the registry.
        Task<string> CruxAsync(string command) =>
            ShellAsync(
                $"exec {Programs.CruxCli} --socket {flock.Nodes[0].Socket} --operator-key lab.operator {command} compose.yaml --wait"
            );

        Task<string> ShellAsync(string script) => ProgramsContest.ShellAsync(lab, 0, script, cancellationToken);
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var watch = Stopwatch.StartNew();
        await work();
        return watch.Elapsed.TotalMilliseconds;
    }
}
