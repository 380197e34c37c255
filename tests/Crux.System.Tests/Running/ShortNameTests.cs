using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Builds with Debian's programs and their settings. The lab has no way out, so docker.io is only its mirror.</summary>
public sealed class ShortNameTests
{
    // Debian has an alias that leads 'fedora' to another registry.
    private const string Dockerfile = """
        ARG BASE
        ARG V=40
        FROM nginx:alpine AS first
        FROM fedora:${V} AS second
        FROM ${BASE} AS third
        FROM scratch
        COPY --from=third /bin/busybox /bin/busybox
        COPY --from=third /name /name
        COPY --from=first /name /from/first
        COPY --from=second /name /from/second
        COPY --from=acme/tool /name /from/tool
        COPY --from=fedora:40 /name /from/fedora
        COPY --from=own /name /from/own
        CMD ["/bin/busybox", "sleep", "1d"]
        """;

    private const string Project = """
        name: built
        services:
          base: {build: {dockerfile_inline: 'FROM acme/tool'}, image: own, scale: 0}
          app: {build: {context: app, args: {BASE: 'nginx:alpine'}}, depends_on: [base], stop_signal: SIGKILL}
          pulled: {image: 'nginx:alpine', scale: 0}
        """;

    private const string Mirror = $"""
        [[registry]]
        location = "docker.io"
        [[registry.mirror]]
        location = "{LabRegistry.Address}"
        insecure = true
        """;

    [Fact]
    [Trait("Length", "Long")]
    public Task Buildah_takes_short_names_from_the_mirror_of_docker_hub() => BuildAsync("buildah", "registries.conf");

    [Fact]
    [Trait("Length", "Long")]
    public Task Podman_does_too_with_the_mirror_in_a_drop_in() => BuildAsync("podman", "registries.conf.d/hub.conf");

    private static async Task BuildAsync(string builder, string settings)
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        foreach (
            var (name, tag) in new[]
            {
                ("nginx", "library/nginx:alpine"),
                ("fedora", "library/fedora:40"),
                ("tool", "acme/tool"),
            }
        )
        {
            _ = new TestImage(
                lab.In(name),
                """{"Cmd":["sh"]}""",
                [
                    [$"name = {name}"],
                ]
            );
            await LabRegistry.PushAsync(shell, name, tag);
        }
        // Only the one builder is on the PATH of crux.
        await shell.RunAsync(
            $"mkdir -p app bin home/.config/containers/registries.conf.d; ln -s $(command -v {builder}) $(command -v skopeo) $(command -v dotnet) bin"
        );
        flock.Write($"home/.config/containers/{settings}", Mirror);
        flock.Write(
            "storage.conf",
            $"[storage]\ndriver = 'vfs'\ngraphroot = '{lab.In("graph")}'\nrunroot = '{lab.In("state")}'\n"
        );
        flock.Write("app/Dockerfile", Dockerfile);
        flock.Write("compose.yaml", Project);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);

        var output = await shell.RunAsync(
            $"HOME=$LAB/home CONTAINERS_STORAGE_CONF=$LAB/storage.conf PATH=$LAB/bin {shell.Cli} --timeout 60s apply compose.yaml --wait"
        );

        Assert.Contains($"bin/{builder}.", output);
        Assert.Equal(
            "nginx\nnginx\nfedora\ntool\nfedora\ntool\n",
            await shell.RunAsync(
                "crux exec built-app -- busybox cat /name /from/first /from/second /from/tool /from/fedora /from/own"
            )
        );
    }
}
