using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Containers as the last release accepts them: a Compose project with every kind of storage, and a list with an image.</summary>
internal sealed class ReleasedProject(RunningFlock flock, MixedFlock mixed)
{
    private const int Containers = 4;

    private const string Registry = "127.0.0.1:5000";

    // Today's release would refuse or change some of this in a new project: a value of .env that is no secret by its name,
    // an image's VOLUME without a volume, and the settings that 0.3.0 ignores.
    private const string Project = $$"""
        name: blog
        x-app: &app
          image: {{Registry}}/app:1
          deploy: {update_config: {monitor: 1s} }
        services:
          db:
            <<: *app
            environment: {DB_PASSWORD: "${DB_PASSWORD}", ZONE: "${ZONE}"}
            volumes: ["./pgdata:/data"]
          web:
            <<: *app
            cap_drop: [ALL]
            volumes: ["uploads:/data", "./web.conf:/etc/web.conf:ro"]
            depends_on: {migrate: {condition: service_completed_successfully} }
          worker:
            <<: *app
            volumes: ["./missing:/data", "uploads:/uploads:ro"]
          migrate:
            <<: *app
            command: [/bin/busybox, "true"]
        volumes:
          uploads:
        """;

    private const string Apply = """
        crux apply blog/compose.yaml --wait
        crux apply box.khan --wait
        """;

    private const string EachService =
        "for service in blog-db blog-web blog-worker; do crux exec $service -- /bin/sh -c";

    // Containers have networks of their own, so only this number tells their processes from those of another lab.
    private readonly int _seconds = Random.Shared.Next(1_000_000, int.MaxValue);
    private string _pids = "";

    /// <summary>The shell of the node that has the registry.</summary>
    private OperatorShell Shell(Release release) => mixed.Shell(release, flock.Nodes[0]);

    public static bool Has(string service) =>
        service.StartsWith("blog-", StringComparison.Ordinal) || service == "box1";

    public async Task WriteAsync()
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = Shell(Release.Old);
        flock.Write(
            "registry.yml",
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.In("registry")}}}}}\nhttp: {{addr: '{Registry}'}}\n"
        );
        shell.Start("exec docker-registry serve registry.yml");
        var settings =
            $$"""{"Cmd": ["/bin/busybox", "sleep", "{{_seconds}}"], "StopSignal": "SIGKILL", "Volumes": {"/cache": {} } }""";
        var image = new TestImage(
            lab.In("app"),
            settings,
            [
                ["cache/", "data/"],
            ]
        );
        await shell.UntilAsync($"skopeo copy -q --dest-tls-verify=false oci:{image.Folder} docker://{Registry}/app:1");

        // A folder that holds files is mounted, and a missing one becomes a volume.
        await shell.RunAsync("mkdir -p blog/pgdata; touch blog/pgdata/old; echo a-setting >blog/web.conf");
        flock.Write("blog/.env", "DB_PASSWORD=pear\nZONE=CET\n");
        flock.Write("blog/compose.yaml", Project);
        flock.Write("box.khan", """run box1 { image "./app" }""");
        await shell.RunAsync(
            $"""
            {Apply}
            {EachService} "echo $service-data >/data/note; echo $service-cache >/cache/note"; done
            """
        );
        _pids = await ReadPidsAsync();
    }

    public async Task AssertIntactAsync(Release release)
    {
        Assert.Equal(_pids, await ReadPidsAsync());
        await AssertDataAsync(release);
    }

    /// <summary>Today's <c>crux</c> applies the same files. It may replace an instance, but on the data that this has.</summary>
    public async Task ApplyAgainAsync()
    {
        var shell = Shell(Release.Today);
        var box = await shell.RunAsync("crux ps box1 --json | grep -o '\"pid\":[0-9]*'");

        await shell.RunAsync(Apply);

        await AssertDataAsync(Release.Today);
        await ReadPidsAsync();
        Assert.Equal(box, await shell.RunAsync("crux ps box1 --json | grep -o '\"pid\":[0-9]*'"));
        // The last release ran one of the two as a sidecar of the other.
        Assert.DoesNotContain("beside", await shell.RunAsync("crux lists blog"));
        Assert.Equal(
            "blog-web-data\n",
            await shell.RunAsync("crux exec blog-worker -- /bin/busybox cat /uploads/note")
        );
        Assert.Equal("blog-db-data\n", await shell.RunAsync("cat blog/pgdata/note"));
    }

    /// <summary>With the launchers of the last release, which can't enforce what the project now gets.</summary>
    public async Task AssertWaitsForLaunchersAsync()
    {
        var refusal = await Shell(Release.Today).RunAsync("crux apply blog/compose.yaml --wait", expected: 1);

        Assert.Contains("need a newer launcher", refusal);
        await AssertIntactAsync(Release.Today);
    }

    private async Task AssertDataAsync(Release release)
    {
        var read = await Shell(release)
            .RunAsync(
                $"""
                {EachService} 'echo $DB_PASSWORD $ZONE $(/bin/busybox cat /data/note /cache/note)'; done
                crux exec blog-web -- /bin/busybox cat /etc/web.conf
                """
            );
        Assert.Equal(
            "pear CET blog-db-data blog-db-cache\nblog-web-data blog-web-cache\nblog-worker-data blog-worker-cache\na-setting\n",
            read
        );
    }

    private async Task<string> ReadPidsAsync()
    {
        var pids = await Shell(Release.Old).RunAsync($"pgrep -xf '/bin/busybox sleep {_seconds}'");
        Assert.Equal(Containers, pids.AsSpan().Count('\n'));
        return pids;
    }
}
