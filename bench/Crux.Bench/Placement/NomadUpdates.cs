using System.Diagnostics;
using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Nomad's side of <see cref="UpdateContest"/>.</summary>
internal sealed class NomadUpdates(NetLab lab, NomadScheduler nomad)
{
    /// <summary>With its defaults Nomad may retry until its progress deadline of ten minutes. The benchmark stops waiting here.</summary>
    public static readonly TimeSpan RevertLimit = TimeSpan.FromSeconds(60);

    // Crux calls a process with no check serving after 1 s, and then has it on trial for 1 s.
    private const string EqualSettings = "max_parallel = 3\nmin_healthy_time = \"2s\"\nhealth_check = \"task_states\"";

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250);

    public async Task<(double RollSeconds, double RevertSeconds)> MeasureAsync(CancellationToken cancellationToken)
    {
        await nomad.StartAsync(cancellationToken);
        await DeployAsync(0, "exec /bin/sleep 86400", EqualSettings, "successful", cancellationToken);
        return (
            await DeployAsync(1, "exec /bin/sleep 86401", EqualSettings, "successful", cancellationToken),
            await DeployAsync(2, "exit 1", "auto_revert = true", "failed", cancellationToken)
        );
    }

    private async Task<double> DeployAsync(
        int version,
        string script,
        string update,
        string status,
        CancellationToken cancellationToken
    )
    {
        var job = lab.Directory.In("update.nomad");
        await File.WriteAllTextAsync(
            job,
            $$"""
            job "idle" {
              spread {
                attribute = "${node.unique.id}"
              }
              group "idle" {
                count = {{UpdateContest.Instances}}
                update {
                  {{update}}
                }
                task "idle" {
                  driver = "raw_exec"
                  config {
                    command = "/bin/sh"
                    args = ["-c", "{{script}}"]
                  }
                  resources {
                    cpu = 20
                    memory = 16
                  }
                }
              }
            }
            """,
            cancellationToken
        );
        var watch = Stopwatch.StartNew();
        if (await nomad.NomadAsync(["job", "run", "-detach", job], cancellationToken) is { ExitCode: not 0 } failed)
            throw new InvalidOperationException(failed.Story);
        await Eventually.HoldsAsync(
            PlacementContest.Limit,
            async () =>
            {
                await Task.Delay(LookPeriod, cancellationToken);
                var listed = (await nomad.NomadAsync(["job", "deployments", "-json", "idle"], cancellationToken)).Out;
                var hasEnded = JsonElement
                    .Parse(listed)
                    .EnumerateArray()
                    .Any(it =>
                        it.GetProperty("JobVersion").GetInt32() == version
                        && it.GetProperty("Status").ValueEquals(status)
                    );
                return hasEnded || (status == "failed" && watch.Elapsed > RevertLimit) ? null : listed;
            },
            cancellationToken
        );
        return watch.Elapsed.TotalSeconds;
    }
}
