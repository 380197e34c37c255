using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Backups;

/// <summary>Three sealed nodes with a backup target: a directory, or a bucket of a real MinIO on the first node's machine.</summary>
internal sealed class BackedUpFlock(RunningFlock flock, string? minio) : IAsyncDisposable
{
    public const string SecretKey = "a-secret-of-the-bucket";

    private LabProcess? _bucket;

    public RunningFlock Flock => flock;

    /// <summary>Where the repository's files are.</summary>
    public string Folder => flock.Flock.Lab.Directory.In("bucket");

    public string Url => minio is null ? Folder : $"http://{flock.Nodes[0].Host.Address}:9100/backups/lab";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The MinIO server that <c>./test</c> has found; null if there is none.</summary>
    public static string? Minio =>
        Environment.GetEnvironmentVariable("CRUX_TEST_MINIO") is { Length: > 0 } path ? path : null;

    public static async Task<BackedUpFlock> CreateAsync(string? minio = null)
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Instances need uids of their own.");
        return new(await RunningFlock.CreateAsync(3), minio);
    }

    /// <param name="prefix">Of the nodes' names.</param>
    public async Task StartAndSealAsync(string prefix = "node")
    {
        foreach (var (index, node) in flock.Nodes.Index())
            node.StartAs($"{prefix}{index + 1}", "--s3", "127.0.0.1:9000", "--metrics", "127.0.0.1:9464");
        await flock.UntilAsync(["members"], output => output.Contains($"{prefix}2") && output.Contains($"{prefix}3"));
        await flock.CruxAsync("flock", "seal", "--expect", "3");
    }

    public async Task SetTargetAsync()
    {
        await RunAsync($"mkdir -p {Folder}");
        await StartBucketAsync();
        await flock.UntilAsync(["lists"], _ => true);
        Assert.Contains(
            "may be lost together with the flock",
            await RunAsync($"crux backup target set {Url} --every '0 0 29 2 *'")
        );
    }

    public async Task StartBucketAsync()
    {
        if (minio is null)
            return;
        var variables = new Dictionary<string, string>
        {
            ["MINIO_ROOT_USER"] = "backup",
            ["MINIO_ROOT_PASSWORD"] = SecretKey,
            ["MINIO_UPDATE"] = "off",
            ["MINIO_BROWSER"] = "off",
            ["MINIO_CI_CD"] = "on",
            ["HOME"] = flock.Flock.Lab.Directory.FullName,
        };
        _bucket = flock
            .Nodes[0]
            .Host.Start($"minio{Environment.TickCount64}", minio, ["server", Folder, "--address", ":9100"], variables);
        await UntilAsync($"curl -sf http://{flock.Nodes[0].Host.Address}:9100/minio/health/cluster");
    }

    public async Task StopBucketAsync()
    {
        _bucket!.Signal(LabSignal.Kill);
        await _bucket.WaitForExitAsync(RunningFlock.Limit, Cancel);
    }

    /// <summary>Runs a script on the asked node, in the lab's folder and with the bucket's keys. Line breaks of warnings are undone.</summary>
    public async Task<string> RunAsync(string script, int expected = 0) =>
        (
            await Shell()
                .RunAsync($"export AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY={SecretKey}\n{script}", expected)
        ).Replace("\n  ", " ");

    public Task UntilAsync(string command) => Shell().UntilAsync(command);

    public OperatorShell Shell(FulcrumHost? node = null) =>
        new(flock, node ?? flock.Asked, flock.Flock.Lab.Directory.FullName);

    public ValueTask DisposeAsync() => flock.DisposeAsync();
}
