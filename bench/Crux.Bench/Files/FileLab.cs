using System.Security.Cryptography;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Files;

/// <summary>What the contests share: a flock whose first node offers a folder, nginx on the same folder, and timed commands.</summary>
internal sealed class FileLab(LabFlock flock, CancellationToken cancellationToken)
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    public string Offered { get; } = Directory.CreateDirectory(flock.Lab.Directory.In("offered")).FullName;

    public FulcrumHost Seed => flock.Nodes[0];

    /// <summary>A program's path; null if it is not on PATH.</summary>
    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Join(folder, program))
            .FirstOrDefault(File.Exists);

    public string In(string name) => flock.Lab.Directory.In(name);

    /// <summary>Writes files of random bytes, named as restic names its own, and returns their paths in the lab's folder.</summary>
    public async Task<List<string>> WriteSmallAsync(int count, int sizeBytes)
    {
        var (paths, content) = (new List<string>(), new byte[sizeBytes]);
        while (paths.Count < count)
        {
            Random.Shared.NextBytes(content);
            var name = Convert.ToHexStringLower(SHA256.HashData(content));
            paths.Add($"data/{name[..2]}/{name}");
            Directory.CreateDirectory(In($"data/{name[..2]}"));
            await File.WriteAllBytesAsync(In(paths[^1]), content, cancellationToken);
        }
        await ShellAsync(Seed.Host, "sync -f data");
        return paths;
    }

    public static double Median(IReadOnlyCollection<double> values) => values.Order().ElementAt(values.Count / 2);

    /// <summary>Writes random bytes into the offered folder, and returns their checksum.</summary>
    public string Write(string name, long sizeBytes)
    {
        using var file = File.Create(Path.Join(Offered, name));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (
            var buffer = new byte[1 << 20];
            file.Position < sizeBytes;
            cancellationToken.ThrowIfCancellationRequested()
        )
        {
            var block = buffer.AsSpan(0, (int)Math.Min(buffer.Length, sizeBytes - file.Position));
            Random.Shared.NextBytes(block);
            hash.AppendData(block);
            file.Write(block);
        }
        file.Flush(flushToDisk: true);
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    public async Task StartFlockAsync(params string[] seedFlags)
    {
        foreach (var node in flock.Nodes)
            node.Start(node == Seed ? ["--files-offer", Offered, .. seedFlags] : []);
        await flock.WhenWholeAsync(flock.Nodes, Limit, cancellationToken);
    }

    public async Task StartNginxAsync()
    {
        await ShellAsync(
            Seed.Host,
            $"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=seed -addext subjectAltName=IP:{Seed.Host.Address} -keyout key.pem -out cert.pem"
        );
        var temporary = string.Concat(
            new[] { "client_body", "proxy", "fastcgi", "uwsgi", "scgi" }.Select(kind =>
                $"{kind}_temp_path nginx-temp; "
            )
        );
        File.WriteAllText(
            flock.Lab.Directory.In("nginx.conf"),
            $$"""
            daemon off; master_process off; user root; pid nginx.pid; error_log stderr; events {}
            http { access_log off; {{temporary}} server { listen 80; listen 443 ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem; root offered; } }
            """
        );
        Seed.Host.Start("nginx", "nginx", ["-e", "stderr", "-p", flock.Lab.Directory.FullName, "-c", "nginx.conf"]);
        await WhenListeningAsync(80);
    }

    public Task WhenListeningAsync(int port) =>
        ShellAsync(
            Seed.Host,
            $"curl -s -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:{port}/"
        );

    /// <summary>Adds an offered file to the seed's cache, and returns the seconds until all other nodes have it. They start before the leader would make copies by itself.</summary>
    public async Task<double> SpreadAsync(string sum)
    {
        await TimeAsync(Seed.Crux("files", "preload", sum, "--on", Seed.Name));
        return await TimeAsync(
            Seed.Crux("files", "preload", sum, "--on", string.Join(',', flock.Nodes.Skip(1).Select(node => node.Name)))
        );
    }

    public Task<double> ShellAsync(LabHost host, string script) =>
        TimeAsync(host.Start("shell", "bash", ["-e", "-o", "pipefail", "-c", script]));

    /// <summary>The seconds that a process took; it must succeed.</summary>
    public async Task<double> TimeAsync(LabProcess process) =>
        await process.WaitForExitAsync(Limit, cancellationToken) == 0
            ? process.Age.TotalSeconds
            : throw new InvalidOperationException(process.Story);
}
