using System.Diagnostics;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>One node to another on an unshaped link: the rate beside curl, and the memory for a file ten times as large. It needs 32 GiB of disk.</summary>
internal static class CopyContest
{
    private const long GiB = 1L << 30;
    private const int Rounds = 3;

    public static async Task<Row[]> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(2, cancellationToken);
        var lab = new FileLab(flock, cancellationToken);
        await lab.StartNginxAsync();
        await lab.StartFlockAsync();
        var (cruxTimes, curlTimes, smallMb) = (new List<double>(), new List<double>(), (double?)null);
        for (var round = 0; round < Rounds; round++)
        {
            var sum = lab.Write("file", GiB);
            curlTimes.Add(
                await lab.ShellAsync(
                    flock.Nodes[1].Host,
                    $"curl -sSf --cacert cert.pem https://{lab.Seed.Host.Address}/file | tee copy | sha256sum | grep -q {sum}; sync copy"
                )
            );
            File.Delete(flock.Lab.Directory.In("copy"));
            cruxTimes.Add(await lab.SpreadAsync(sum));
            smallMb ??= flock.Nodes.Sum(PeakMbOf);
            await lab.TimeAsync(lab.Seed.Crux("files", "rm", sum));
        }
        await lab.SpreadAsync(lab.Write("file", 10 * GiB));
        var (crux, curl, largeMb) = (FileLab.Median(cruxTimes), FileLab.Median(curlTimes), flock.Nodes.Sum(PeakMbOf));
        return
        [
            new(
                $"1 GiB node to node, verified and on disk; median of {Rounds}",
                Invariant(
                    $"{curl / crux:0.00}x the rate of nginx, curl and sha256sum: {GiB / crux / 1e6:0} MB/s against {GiB / curl / 1e6:0} MB/s"
                ),
                ">= 1.0x",
                crux <= curl
            ),
            new(
                "peak resident memory of both nodes, after 10 GiB",
                Invariant(
                    $"{largeMb / smallMb:0.00}x that after the first 1 GiB: {largeMb:0} MB against {smallMb:0} MB"
                ),
                "<= 1.2x",
                largeMb / smallMb <= 1.2
            ),
        ];
    }

    private static double PeakMbOf(FulcrumHost node)
    {
        using var process = Process.GetProcessById(node.Process.Pid);
        return process.PeakWorkingSet64 / 1e6;
    }
}
