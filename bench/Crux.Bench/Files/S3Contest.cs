using System.Security.Cryptography;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>Puts and gets large and small objects on one node of Crux, minio and garage, in turns.</summary>
internal static class S3Contest
{
    private const long LargeBytes = 1L << 30;
    private const int Rounds = 3,
        SmallFiles = 3000,
        SmallBytes = 4096,
        AtOnce = 16,
        GaragePort = 9002,
        MinioPort = 9003;

    /// <summary>Where the tests install it, if it is not on PATH.</summary>
    private static readonly string Minio = FileLab.Find("minio")
        ?? Path.Join(Programs.Root, "artifacts/minio/bin/minio");

    public static Bench Bench { get; } =
        new(
            "s3",
            "One node each of Crux, minio and, if it is installed, garage: one copy, flushed before the answer. They take turns. "
                + "curl sends unsigned payloads over loopback. Each timed get follows one that compares the content, so it reads from the page cache. "
                + "The last row has three Crux nodes on the same cores and disk.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken) =>
        [.. await CompareAsync(cancellationToken), await TimeThreeCopiesAsync(cancellationToken)];

    private static async Task<Row[]> CompareAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(1, cancellationToken);
        var lab = new FileLab(flock, cancellationToken);
        List<Times> all = [new(await S3Server.StartCruxAsync(lab, nodes: 1)), new(await StartMinioAsync(lab))];
        if (FileLab.Find("garage") is not null)
            all.Add(new(await StartGarageAsync(lab, flock.Lab.Directory)));
        for (var round = 0; round < Rounds; round++)
        {
            var keys = await lab.WriteSmallAsync(SmallFiles, SmallBytes);
            foreach (var times in all)
            {
                times.Small.Add(await times.Server.PutAsync(keys, AtOnce));
                await times.Server.CheckAsync(keys);
            }
        }
        for (var round = 0; round < Rounds; round++)
        {
            lab.Write("file", LargeBytes);
            // Each goes first once, because memory that was freed a moment ago is quicker to get.
            foreach (var times in all.Skip(round % all.Count).Concat(all.Take(round % all.Count)))
            {
                times.Puts.Add(await times.Server.TimeAsync($"/{round}", "-T offered/file"));
                await times.Server.TimeAsync($"/{round}", "| cmp - offered/file");
                times.Gets.Add(await times.Server.TimeAsync($"/{round}", "-o /dev/null"));
            }
        }
        return
        [
            CompareRates("put", all, times => times.Puts),
            CompareRates("get", all, times => times.Gets),
            CompareSmall(all),
        ];
    }

    private static async Task<Row> TimeThreeCopiesAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var lab = new FileLab(flock, cancellationToken);
        var (server, seconds) = (await S3Server.StartCruxAsync(lab, nodes: 3), new List<double>());
        while (seconds.Count < Rounds)
            seconds.Add(await server.PutAsync(await lab.WriteSmallAsync(SmallFiles, SmallBytes), AtOnce));
        return Row.OfCount(
            "the same files with three copies and three store nodes",
            Invariant($"{FileLab.Median(seconds):0.00} s")
        );
    }

    private static Row CompareRates(string what, List<Times> all, Func<Times, List<double>> seconds)
    {
        double RateOf(Times times) => LargeBytes / FileLab.Median(seconds(times)) / 1e6;
        var (ratio, rates) = (
            RateOf(all[0]) / RateOf(all[1]),
            all.Select(times => Invariant($"{times.Server.Name} {RateOf(times):0} MB/s"))
        );
        return new(
            $"S3 {what} of 1 GiB; median of {Rounds}",
            Invariant($"{ratio:0.00}x minio's rate: {string.Join(", ", rates)}"),
            ">= 1.0x",
            ratio >= 1
        );
    }

    private static Row CompareSmall(List<Times> all)
    {
        var ratio = FileLab.Median(all[0].Small) / FileLab.Median(all[1].Small);
        var each = all.Select(times => Invariant($"{times.Server.Name} {FileLab.Median(times.Small):0.00} s"));
        var what = Invariant($"S3 put of {SmallFiles:N0} files of 4 KiB, {AtOnce} at once; median of {Rounds}");
        var first = Invariant($"{all[0].Small[0] / all[1].Small[0]:0.00}x in the first round");
        return new(
            what,
            Invariant($"{ratio:0.00}x minio's time: {string.Join(", ", each)}; {first}"),
            "<= 1.5x",
            ratio <= 1.5
        );
    }

    private static async Task<S3Server> StartGarageAsync(FileLab lab, LabDirectory folder)
    {
        File.WriteAllText(
            folder.In("garage.toml"),
            $"""
            metadata_dir = "{folder.In("garage-meta")}"
            data_dir = "{folder.In("garage-data")}"
            metadata_fsync = true
            data_fsync = true
            compression_level = "none"
            block_size = "10M"
            replication_factor = 1
            rpc_bind_addr = "127.0.0.1:3901"
            rpc_public_addr = "127.0.0.1:3901"
            rpc_secret = "{RandomNumberGenerator.GetHexString(64)}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "127.0.0.1:{GaragePort}"
            """
        );
        lab.Seed.Host.Start("garage", "garage", ["-c", "garage.toml", "server"]);
        await lab.WhenListeningAsync(GaragePort);
        await lab.ShellAsync(
            lab.Seed.Host,
            """
            export GARAGE_CONFIG_FILE=garage.toml
            garage layout assign -z a -c 100G "$(garage node id -q | cut -d@ -f1)"
            garage layout apply --version 1
            garage key create bench | awk '/^(Key ID|Secret key)/ { print $NF }' >garage.key
            garage key allow --create-bucket bench
            """
        );
        return await new S3Server(lab, "garage", GaragePort).OpenAsync(
            string.Join(':', File.ReadAllLines(folder.In("garage.key")))
        );
    }

    private static async Task<S3Server> StartMinioAsync(FileLab lab)
    {
        var secret = RandomNumberGenerator.GetHexString(32);
        var environment = new Dictionary<string, string>
        {
            ["MINIO_ROOT_USER"] = "bench",
            ["MINIO_ROOT_PASSWORD"] = secret,
            ["MINIO_UPDATE"] = "off",
            ["MINIO_BROWSER"] = "off",
        };
        lab.Seed.Host.Start(
            "minio",
            Minio,
            ["server", "--certs-dir", "minio-certs", "--address", $"127.0.0.1:{MinioPort}", "minio-data"],
            environment
        );
        await lab.WhenListeningAsync(MinioPort);
        return await new S3Server(lab, "minio", MinioPort).OpenAsync($"bench:{secret}");
    }

    private sealed record Times(S3Server Server)
    {
        public List<double> Small { get; } = [];

        public List<double> Puts { get; } = [];

        public List<double> Gets { get; } = [];
    }
}
