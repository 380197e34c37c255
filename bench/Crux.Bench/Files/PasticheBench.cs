using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>The swarm, one transfer and the S3 endpoint, each beside the programs that would otherwise do the job.</summary>
internal static class PasticheBench
{
    private static readonly string[] Needed = ["aria2c", "nginx", "curl", "openssl", "garage", "minio"];

    private static readonly string[] Missing =
        [.. Needed.Where(name => !(Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Join(folder, name))))];

    /// <summary>One of swarm, copy, s3 and model; unset for all.</summary>
    private static readonly string? Part = Environment.GetEnvironmentVariable("CRUX_PART");

    public static Bench Bench { get; } = new(
        "pastiche",
        "Real daemons in network namespaces move random files, and so do aria2, nginx, garage and minio. The times of transfers include starting crux, and fsync. "
        + "The S3 servers are single nodes with fsync on, and curl sends one unsigned payload over loopback. The 10,000 nodes are a model without handshakes, CPU or disks.",
        RunAsync)
    {
        NotKept = Missing.Length > 0 ? $"Not kept, and only the model ran: put {string.Join(", ", Missing)} on PATH." : Part is null ? null : "Not kept, because CRUX_PART chose one part.",
    };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        static bool Runs(string part) => (Part ?? part) == part && (Missing.Length == 0 || part == "model");
        return
        [
            .. Runs("swarm") ? await SwarmContest.RunAsync(cancellationToken) : [],
            .. Runs("s3") ? await S3Contest.RunAsync(cancellationToken) : [],
            .. Runs("copy") ? await CopyContest.RunAsync(cancellationToken) : [],
            .. Runs("model") ? new[] { Model(cancellationToken) } : [],
        ];
    }

    private static Row Model(CancellationToken cancellationToken)
    {
        var model = new SwarmModel(nodes: 10_000, sizeBytes: 1L << 30, seed: 1);
        var times = model.Run(cancellationToken);
        var p99 = times[times.Count * 99 / 100];
        return new(
            "model: 1 GiB from one seed to 10,000 nodes; 2% have a tenth of the rate and 5% die; p99 of the others",
            Invariant($"{p99:0.00}x one copy; median {times[times.Count / 2]:0.00}x, last {times[^1]:0.00}x; {model.FarShare * 100:0}% of the pieces cross racks"), "<= 1.15x", p99 <= 1.15);
    }
}
