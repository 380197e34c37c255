using System.Diagnostics;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Node;
using Crux.Picket.Hosting;
using Crux.System.Tests.Lab;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Bench.Placement;

/// <summary>Runs one cached container to its end, in turns through picket and with podman.</summary>
internal static class ContainerStarts
{
    public const int Runs = 31;

    private const string Address = "127.92.0.1";

    /// <summary>The medians, in milliseconds.</summary>
    public static async Task<(double Picket, double Podman)> MeasureAsync(
        LabFlock flock,
        TestImage image,
        CancellationToken cancellationToken,
        bool isPrivate = false
    )
    {
        var (lab, folder) = (flock.Lab, flock.Lab.Directory.In("launcher"));
        lab.Start("launcher", Programs.Fulcrum, "launcher", "--folder", folder);
        var options = new CruxNodeOptions
        {
            Flock = "alone",
            Bloc = "bench",
            FlockFile = flock.Nodes[0].FlockFile,
            Address = Address,
            Ranges = ["127.92.0.0/30"],
            StateDirectory = lab.Directory.In("alone"),
            Socket = lab.Directory.In("alone.sock"),
            Launcher = folder,
        };
        PicketSystem? picket = null;
        await using var node = new CruxNode(
            options,
            [new("picket", context => picket = new PicketSystem(context))],
            NullLoggerFactory.Instance
        );
        try
        {
            await node.StartAsync(cancellationToken);
            const string Podman =
                "podman --root pm/root --runroot pm/run --tmpdir pm/tmp --storage-driver overlay --runtime crun --cgroup-manager cgroupfs --events-backend none";
            // crun refuses a machine with both versions of cgroups. The lab's host has its own mounts.
            var id = await ProgramsContest.ShellAsync(
                lab,
                0,
                $"umount /sys/fs/cgroup/unified || true; {Podman} pull -q oci:{Path.GetFileName(image.Folder)}",
                cancellationToken
            );
            var times = new List<(double Picket, double Podman)>();
            for (var run = 0; run <= Runs; run++)
            {
                var spec = new InstanceSpec
                {
                    Id = $"c{run}",
                    Instance = "box1_0",
                    Image = true,
                    Artifact = image.Id,
                    Restart = RestartPolicy.Never,
                    Command = { new Template() },
                };
                spec.PrivateNetwork = isPrivate;
                var watch = Stopwatch.StartNew();
                await picket!.StartAsync(spec, image.Files, cancellationToken);
                await picket
                    .WatchAsync(cancellationToken)
                    .AnyAsync(
                        all => all.Any(it => it.Id == spec.Id && it.Phase == InstancePhase.Exited),
                        cancellationToken
                    )
                    .AsTask()
                    .WaitAsync(PlacementContest.Limit, cancellationToken);
                var script =
                    $"began=$(date +%s%N); {Podman} run --pull never --network {(isPrivate ? "bridge" : "host")} --ulimit nofile=1024 --ulimit nproc=1024 {id.Trim()}; echo $(($(date +%s%N) - began))";
                times.Add(
                    (
                        watch.Elapsed.TotalMilliseconds,
                        double.Parse(await ProgramsContest.ShellAsync(lab, 0, script, cancellationToken), null) / 1e6
                    )
                );
            }
            return (
                ProgramsContest.Median(times.Skip(1).Select(it => it.Picket)),
                ProgramsContest.Median(times.Skip(1).Select(it => it.Podman))
            );
        }
        finally
        {
            LauncherHost.KillAll(folder);
        }
    }
}
