using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>One transfer beside the programs that would otherwise do the job, and the model of a large swarm.</summary>
internal static class PasticheBench
{
    private static readonly string[] Missing =
    [
        .. new[] { "nginx", "curl", "openssl" }.Where(name => FileLab.Find(name) is null),
    ];

    /// <summary>copy or model; unset for both.</summary>
    private static readonly string? Part = Environment.GetEnvironmentVariable("CRUX_PART");

    public static Bench Bench { get; } =
        new(
            "pastiche",
            "Real daemons in network namespaces move random files, and so do nginx and curl. The times of transfers include starting crux, and fsync. "
                + "The 10,000 nodes are a model without handshakes, CPU or disks.",
            RunAsync
        )
        {
            NotKept =
                Missing.Length > 0 ? $"Not kept, and only the model ran: put {string.Join(", ", Missing)} on PATH."
                : Part is null ? null
                : "Not kept, because CRUX_PART chose one part.",
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        static bool Runs(string part) => (Part ?? part) == part && (Missing.Length == 0 || part == "model");
        return
        [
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
            Invariant(
                $"{p99:0.00}x one copy; median {times[times.Count / 2]:0.00}x, last {times[^1]:0.00}x; {model.FarShare * 100:0}% of the pieces cross racks"
            ),
            "<= 1.15x",
            p99 <= 1.15
        );
    }
}
