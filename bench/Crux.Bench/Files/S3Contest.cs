using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>Puts and gets 1 GiB on one node of Crux, garage and minio, in turns.</summary>
internal static class S3Contest
{
    private const long SizeBytes = 1L << 30;
    private const int Rounds = 3, CruxPort = 9001, GaragePort = 9002, MinioPort = 9003;

    public static async Task<Row[]> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(1, cancellationToken);
        var (lab, folder) = (new FileLab(flock, cancellationToken), flock.Lab.Directory);
        Server[] servers = [await StartCruxAsync(lab, folder), await StartGarageAsync(lab, folder), await StartMinioAsync(lab)];
        Task<double> CurlAsync(Server server, string rest) => lab.ShellAsync(
            lab.Seed.Host, $"curl -sSf -K {server.Name}.curl --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' http://127.0.0.1:{server.Port}/bench{rest}");
        foreach (var server in servers)
        {
            File.WriteAllText(folder.In($"{server.Name}.curl"), $"user = \"{server.Credentials}\"\n");
            await CurlAsync(server, " -X PUT --retry 5");
        }
        for (var round = 0; round < Rounds; round++)
        {
            lab.Write("file", SizeBytes);
            foreach (var server in servers)
            {
                server.Puts.Add(await CurlAsync(server, $"/{round} -T offered/file"));
                // Untimed, and first: minio writes past the page cache.
                await CurlAsync(server, $"/{round} | cmp - offered/file");
                server.Gets.Add(await CurlAsync(server, $"/{round} -o /dev/null"));
            }
        }
        return [Compare("put", servers, server => server.Puts), Compare("get", servers, server => server.Gets)];
    }

    private static Row Compare(string what, Server[] servers, Func<Server, List<double>> times)
    {
        double RateOf(Server server) => SizeBytes / FileLab.Median(times(server)) / 1e6;
        var (ratio, rates) = (RateOf(servers[0]) / servers.Skip(1).Max(RateOf), servers.Select(server => Invariant($"{server.Name} {RateOf(server):0} MB/s")));
        return new($"S3 {what} of 1 GiB; median of {Rounds}", Invariant($"{ratio:0.00}x the faster: {string.Join(", ", rates)}"), ">= 1.0x", ratio >= 1);
    }

    private static async Task<Server> StartCruxAsync(FileLab lab, LabDirectory folder)
    {
        string[] asOperator = ["--operator-key", folder.In("lab.operator"), "--timeout", "60s"];
        await lab.StartFlockAsync("--s3", $"127.0.0.1:{CruxPort}");
        await lab.TimeAsync(lab.Seed.Crux(["flock", "seal", "--solo", .. asOperator]));
        var making = lab.Seed.Crux(["s3", "key", "new", "bench", "--json", .. asOperator]);
        await lab.TimeAsync(making);
        var key = JsonNode.Parse(making.LastLine)!;
        return new("crux", CruxPort, $"{key["accessKey"]}:{key["secretKey"]}");
    }

    private static async Task<Server> StartGarageAsync(FileLab lab, LabDirectory folder)
    {
        File.WriteAllText(folder.In("garage.toml"), $"""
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
            """);
        lab.Seed.Host.Start("garage", "garage", ["-c", "garage.toml", "server"]);
        await lab.WhenListeningAsync(GaragePort);
        await lab.ShellAsync(lab.Seed.Host, """
            export GARAGE_CONFIG_FILE=garage.toml
            garage layout assign -z a -c 100G "$(garage node id -q | cut -d@ -f1)"
            garage layout apply --version 1
            garage key create bench | awk '/^(Key ID|Secret key)/ { print $NF }' >garage.key
            garage key allow --create-bucket bench
            """);
        return new("garage", GaragePort, string.Join(':', File.ReadAllLines(folder.In("garage.key"))));
    }

    private static async Task<Server> StartMinioAsync(FileLab lab)
    {
        var secret = RandomNumberGenerator.GetHexString(32);
        var environment = new Dictionary<string, string> { ["MINIO_ROOT_USER"] = "bench", ["MINIO_ROOT_PASSWORD"] = secret, ["MINIO_UPDATE"] = "off", ["MINIO_BROWSER"] = "off" };
        lab.Seed.Host.Start("minio", "minio", ["server", "--certs-dir", "minio-certs", "--address", $"127.0.0.1:{MinioPort}", "minio-data"], environment);
        await lab.WhenListeningAsync(MinioPort);
        return new("minio", MinioPort, $"bench:{secret}");
    }

    private sealed record Server(string Name, int Port, string Credentials)
    {
        public List<double> Puts { get; } = [];

        public List<double> Gets { get; } = [];
    }
}
