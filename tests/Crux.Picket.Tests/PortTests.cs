using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Hosting;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Ports on a machine that has other programs and other services. The test itself is the other program.</summary>
public sealed class PortTests
{
    private const string Taken = "another program listens on it";

    [Fact]
    public async Task A_chosen_port_that_is_taken_between_two_starts_is_chosen_anew()
    {
        await using var lab = await StartAsync();
        var spec = Script("a", "echo $CRUX_PORT_HTTP {{port.http}} $(cat conf); exec sleep 600")
            .WithPort()
            .WithFile("conf", "{{port.http}}");
        var before = await lab.RunAsync(spec);
        using var stranger = Listen(IPAddress.Any, before.Ports["http"]);
        Libc.Kill(before.Pid, Libc.SigKill);

        var port = (await lab.WhenAsync("a", status => status is { Restarts: 1, Phase: InstancePhase.Serving })).Ports[
            "http"
        ];
        Assert.NotEqual(before.Ports["http"], port);
        await UntilAsync(
            async () => await lab.LogAsync("a", 1) == $"{port} {port} {port}\n",
            "the new port in its arguments and files"
        );
        await UntilAsync(
            async () =>
                (await lab.EntriesAsync()).Where(it => it.Status == ServiceStatus.Serving).ToList() is [var one]
                && one.Address.Port == port,
            "the new port in the registry"
        );
        Assert.Equal(port, new InstanceFolder(lab.FolderOf("a")).ReadSpec()!.Ports["http"]);
    }

    [Fact]
    public async Task A_fixed_port_that_is_taken_between_two_starts_is_named_and_waited_for()
    {
        await using var lab = await StartAsync();
        var port = 19_000 + (Environment.ProcessId % 1_000);
        var before = await lab.RunAsync(Sleeper("a").WithPort(port));
        using (Listen(lab.Context.Facts.Address.ToIPAddress(), port))
        {
            Libc.Kill(before.Pid, Libc.SigKill);
            await lab.WhenAsync("a", status =>
                status.Reason.Contains($"Another program listens on port {port}", StringComparison.Ordinal)
            );
        }
        Assert.Equal(port, (await lab.WhenAsync("a", InstancePhase.Serving)).Ports["http"]);
    }

    [Fact]
    public async Task No_instance_is_serving_on_the_listener_of_another_program()
    {
        await using var lab = await StartAsync();
        var node = lab.Context.Facts.Address.ToIPAddress();
        await Task.WhenAll(
            RunAsync("any", CheckKind.Tcp, IPAddress.Any),
            RunAsync("node", CheckKind.Tcp, node),
            RunAsync("loopback", CheckKind.Tcp, IPAddress.Loopback),
            RunAsync("exec", CheckKind.Exec, node),
            RunAsync("none", CheckKind.None, node)
        );

        async Task RunAsync(string id, CheckKind kind, IPAddress address)
        {
            var spec = Sleeper(id).WithPort();
            spec.Check = new()
            {
                Kind = kind,
                Port = "http",
                Command = { Text("/bin/true") },
                PeriodMs = 100,
            };
            await lab.Picket.StartAsync(spec, [], Cancel);
            var port = (await lab.WhenAsync(id, status => status.Pid != 0)).Ports["http"];
            using (Listen(address, port))
            {
                var status = await lab.WhenAsync(id, it => it.Reason == $"port {port}: {Taken}");
                // The other kinds may have passed before the listener came.
                Assert.True(
                    status.Phase == InstancePhase.Starting
                        || (status.Phase == InstancePhase.Unhealthy && kind != CheckKind.Tcp)
                );
            }
            await lab.WhenAsync(id, it =>
                kind == CheckKind.Tcp
                    ? it.Reason.EndsWith("refused", StringComparison.Ordinal)
                    : it.Phase == InstancePhase.Serving
            );
        }
    }

    [Fact]
    public async Task Without_a_uid_of_its_own_an_instance_is_known_by_the_sockets_of_its_processes()
    {
        var (node, port) = (IPAddress.Parse("127.0.0.77"), 18_000 + (Environment.ProcessId % 1_000));
        using var shell = Process.Start("setsid", ["sh", "-c", $"/bin/busybox httpd -f -p 127.0.0.1:{port}; true"]);
        try
        {
            var (ports, instance) = (new OwnPorts(node), new InstanceState { Pid = shell.Id, User = uint.MaxValue });
            await UntilAsync(() => Listener.At(IPAddress.Loopback, port) is not null, "the server");
            Assert.False(ports.IsTaken(instance, port));
            (await ports.ConnectAsync(instance, port, Cancel)).Dispose();

            using var stranger = Listen(node, port);
            Assert.True(ports.IsTaken(instance, port));
            Assert.Equal(
                Taken,
                (await Assert.ThrowsAsync<IOException>(() => ports.ConnectAsync(instance, port, Cancel))).Message
            );
            Assert.False(stranger.Pending());
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    [Fact]
    public async Task A_port_does_not_go_to_another_service_after_a_reboot()
    {
        await using var lab = await StartAsync();
        var old = (await lab.RunAsync(Sleeper("a").WithPort(), InstancePhase.Starting)).Ports["http"];
        await lab.StopAsync("a");
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        Assert.False(Directory.Exists(lab.FolderOf("a")));
        await lab.Flock.CrashAsync(1);
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        await lab.Flock.StartNodeAsync(1);
        var other = await lab.RunAsync(
            Sleeper("b").WithPort().With(it => it.Instance = "other1_0"),
            InstancePhase.Starting
        );
        Assert.NotEqual(old, other.Ports["http"]);
    }

    [Fact]
    public void A_service_gets_its_own_ports_first_then_unused_ones_then_the_oldest_of_another()
    {
        var folder = Directory.CreateTempSubdirectory("crux-");
        // All but three ports are ephemeral.
        const int First = ushort.MaxValue - 2;
        int Run(string instance)
        {
            var pool = new PortPool(
                new PortLedger(Path.Combine(folder.FullName, "ports1")),
                PortPool.FirstPort,
                First - 1
            );
            pool.Load(Assert.Fail);
            var port = pool.Assign(
                Sleeper("a").WithPort().With(it => it.Instance = instance),
                IPAddress.Loopback,
                previous: null
            )["http"];
            pool.Save();
            pool.Release("a");
            return port - First;
        }

        string[] instances = ["a1_0", "b1_0", "b1_1", "c1_0", "d1_0", "c1_0", "a1_0"];
        var ports = Array.ConvertAll(instances, Run);
        folder.Delete(recursive: true);
        Assert.Equal([0, 1, 1, 2, 0, 2, 1], ports);
    }

    private static TcpListener Listen(IPAddress address, int port)
    {
        var listener = new TcpListener(address, port);
        listener.Start();
        return listener;
    }
}
