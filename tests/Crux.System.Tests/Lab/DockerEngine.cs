namespace Crux.System.Tests.Lab;

/// <summary>Debian's Docker on one host of the lab, with Docker Compose. <c>./test</c> unpacks both.</summary>
/// <remarks>It has a pid namespace of its own, so its containers end with it.</remarks>
internal sealed class DockerEngine : IAsyncDisposable
{
    private const string Script = """
        mount --make-rshared /
        mount -t tmpfs tmpfs /run
        exec dockerd --config-file "$1/daemon.json" --host "unix://$1/docker.sock" --data-root "$1/data" --cgroup-parent "/$2"
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly LabHost _host;
    private readonly string _cgroup;
    private int _commands;

    private DockerEngine(LabDirectory lab, LabHost host)
    {
        var folder = Directory.CreateDirectory(lab.In($"docker-{host.Name}")).FullName;
        _host = host;
        _cgroup = $"{Path.GetFileName(lab.FullName)}-docker";
        Variables = new()
        {
            ["PATH"] =
                $"{Root}/usr/bin:{Root}/usr/sbin:{Path.GetDirectoryName(Compose)}:{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin",
            ["DOCKER_HOST"] = $"unix://{folder}/docker.sock",
            ["DOCKER_CONFIG"] = folder,
            ["no_proxy"] = "*",
        };
        // Without the first setting it would write into /etc/docker. The second spares it the search for other drivers.
        File.WriteAllText(
            $"{folder}/daemon.json",
            $$"""{"deprecated-key-path": "{{folder}}/key.json", "storage-driver": "overlay2"}"""
        );
        Process = host.Start(
            "dockerd",
            "unshare",
            ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec", Script, "sh", folder, _cgroup],
            Variables
        );
    }

    public static bool IsInstalled => File.Exists($"{Root}/usr/sbin/dockerd") && File.Exists(Compose);

    /// <summary>The parent of dockerd, below which all of the engine's processes are.</summary>
    public LabProcess Process { get; }

    /// <summary>With these, a script finds <c>docker</c> and <c>docker-compose</c>, and they find this engine.</summary>
    public Dictionary<string, string> Variables { get; }

    private static string Root => Environment.GetEnvironmentVariable("CRUX_TEST_DOCKER") ?? "";

    private static string Compose => Environment.GetEnvironmentVariable("CRUX_TEST_COMPOSE") ?? "";

    /// <summary>Starts it, and waits until it answers.</summary>
    public static async Task<DockerEngine> StartAsync(
        LabDirectory lab,
        LabHost host,
        CancellationToken cancellationToken
    )
    {
        var engine = new DockerEngine(lab, host);
        const string Wait = "for try in $(seq 600); do docker info >/dev/null 2>&1 && exit; sleep 0.1; done; exit 1";
        await engine.RunAsync(lab.FullName, Wait, cancellationToken);
        return engine;
    }

    /// <summary>Starts a script on its host. Errors go to standard output too.</summary>
    public LabProcess Start(string folder, string script) =>
        _host.Start(
            $"docker{Interlocked.Increment(ref _commands)}",
            "env",
            ["-C", folder, "sh", "-ec", $"exec 2>&1\n{script}"],
            Variables
        );

    /// <summary>Runs a script until its first failure, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public async Task<string> RunAsync(string folder, string script, CancellationToken cancellationToken)
    {
        var shell = Start(folder, script);
        return await shell.WaitForExitAsync(2 * Limit, cancellationToken) == 0
            ? shell.Out
            : throw new InvalidOperationException($"$ {script}\n{shell.Story}\n{Process.Story}");
    }

    public async ValueTask DisposeAsync()
    {
        Process.Signal(LabSignal.Kill);
        // A cgroup can be removed only after its last process has gone.
        var removal = $$"""
            for try in $(seq 300); do
              left=$(find /sys/fs/cgroup -maxdepth 2 -name {{_cgroup}} 2>/dev/null || true)
              [ -n "$left" ] || exit 0
              find $left -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
            done
            """;
        await RunAsync("/", removal, CancellationToken.None);
    }
}
