using System.Net;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Checks. The instance passes its connections on to the test, which decides each answer.</summary>
public sealed class CheckTests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("127.0.0.1")]
    [InlineData("node")]
    public async Task A_tcp_check_finds_the_program_on_any_usual_address(string address)
    {
        await using var lab = await StartAsync();
        var listen = $"{(address == "node" ? "{{node.address}}" : address)}:$CRUX_PORT_HTTP";
        var port = await StartCheckedAsync(
            lab,
            CheckKind.Tcp,
            $"until [ -e go ]; do sleep 0.05; done; /bin/busybox httpd -f -p {listen}"
        );
        await lab.WhenAsync("a", status => status.Reason == $"check tcp on port {port}: connection refused");
        Assert.Empty(await lab.EntriesAsync());
        await File.WriteAllTextAsync(Path.Combine(lab.FolderOf("a"), "work", "go"), "", Cancel);
        await lab.WhenAsync("a", InstancePhase.Serving);
    }

    [Fact]
    public async Task An_http_check_follows_the_status_code_and_the_registry_follows_the_check()
    {
        await using var lab = await StartAsync();
        var code = 200;
        await using var server = Server(HttpProtocols.Http1).Build();
        server.Run(http =>
        {
            http.Response.StatusCode = http.Request.Path == "/ready" ? Volatile.Read(ref code) : 404;
            return Task.CompletedTask;
        });
        await server.StartAsync(Cancel);
        var port = await StartCheckedAsync(lab, CheckKind.Http, RelayTo(server));
        await lab.WhenAsync("a", InstancePhase.Serving);

        Volatile.Write(ref code, 503);
        await lab.WhenAsync("a", status =>
            status.Phase == InstancePhase.Unhealthy && status.Reason == $"check http /ready on port {port}: status 503"
        );
        await UntilAsync(
            async () => await lab.EntriesAsync() is [{ Status: ServiceStatus.Unhealthy }],
            "an unhealthy entry"
        );
        Volatile.Write(ref code, 204);
        await UntilAsync(
            async () => await lab.EntriesAsync() is [{ Status: ServiceStatus.Serving }],
            "a serving entry"
        );
    }

    [Fact]
    public async Task A_grpc_check_follows_the_health_service()
    {
        await using var lab = await StartAsync();
        var health = new HealthServiceImpl();
        health.SetStatus("", HealthCheckResponse.Types.ServingStatus.NotServing);
        var builder = Server(HttpProtocols.Http2);
        builder.Services.AddSingleton(health).AddGrpc();
        await using var server = builder.Build();
        server.MapGrpcService<HealthServiceImpl>();
        await server.StartAsync(Cancel);
        await StartCheckedAsync(lab, CheckKind.Grpc, RelayTo(server));
        await lab.WhenAsync("a", status =>
            status.Reason.EndsWith("health status NotServing", StringComparison.Ordinal)
        );
        health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        await lab.WhenAsync("a", InstancePhase.Serving);
    }

    [Fact]
    public async Task An_exec_check_runs_as_the_instance_in_its_folder()
    {
        await using var lab = await StartAsync();
        var archive = lab.Pack(
            (
                "ok.sh",
                Encoding.ASCII.GetBytes(
                    "#!/bin/sh\n[ -e ready ] && [ \"$(id -u)\" = \"$(cat uid)\" ] || { echo not yet; exit 2; }\n"
                )
            )
        );
        var spec = Script("a", "id -u >uid; exec sleep 600")
            .With(it =>
                it.Check = new()
                {
                    Kind = CheckKind.Exec,
                    Command = { Text("./ok.sh") },
                    PeriodMs = 200,
                }
            );
        await lab.RunAsync(spec, InstancePhase.Starting, archive);
        await lab.WhenAsync("a", status => status.Reason == "check exec: exit code 2: not yet");
        await File.WriteAllTextAsync(Path.Combine(lab.FolderOf("a"), "work", "ready"), "", Cancel);
        await lab.WhenAsync("a", InstancePhase.Serving);
    }

    [Fact]
    public async Task An_exec_check_that_hangs_is_killed_and_fails()
    {
        await using var lab = await StartAsync();
        await lab.RunAsync(
            Sleeper("a")
                .With(it =>
                    it.Check = new()
                    {
                        Kind = CheckKind.Exec,
                        Command = { Text("/bin/sleep"), Text("600") },
                        PeriodMs = 200,
                    }
                ),
            InstancePhase.Starting
        );
        await lab.WhenAsync("a", status => status.Reason == "check exec: no result within 2 s");
        await lab.Picket.StopAsync("a", Cancel);
        await lab.WhenAsync("a", InstancePhase.Stopped);
    }

    private static async Task<int> StartCheckedAsync(PicketLab lab, CheckKind kind, string script) =>
        (
            await lab.RunAsync(
                Script("a", script)
                    .WithPort()
                    .With(it =>
                        it.Check = new()
                        {
                            Kind = kind,
                            Port = "http",
                            Path = "/ready",
                            PeriodMs = 100,
                        }
                    ),
                InstancePhase.Starting
            )
        ).Ports["http"];

    private static string RelayTo(WebApplication server) =>
        $"exec /bin/busybox nc -ll -p $CRUX_PORT_HTTP -e /bin/busybox nc 127.0.0.1 {new Uri(server.Urls.Single()).Port}";

    private static WebApplicationBuilder Server(HttpProtocols protocols)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        builder.Services.AddRouting();
        return builder;
    }
}
