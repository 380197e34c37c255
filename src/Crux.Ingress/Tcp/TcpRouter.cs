using System.Diagnostics;
using System.Net.Sockets;
using Crux.Gateway;
using Crux.Ingress.Serving;
using Crux.Linux;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Tcp;

/// <summary>Joins the clients of TCP routes to instances. A stopping instance waits for these connections as for any other.</summary>
/// <remarks>Thread-safe. Counters and the access log get each connection when it begins, with the status that HTTP would have.</remarks>
internal sealed class TcpRouter(AccessLog log, CancellationToken stopping)
{
    /// <summary>A client that has vanished is noticed after this time and the kernel's probes.</summary>
    private const int KeepAliveSeconds = 60;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(5);

    /// <summary>The caller resets a socket that is still open afterwards.</summary>
    public async Task ServeAsync(Socket socket, ClientEnds client, ServedRoute route)
    {
        var status = route.Guards?.Judge(client.Source.Address).Status ?? StatusCodes.Status200OK;
        // A client that a guard keeps out wakes nothing.
        var demand =
            status == StatusCodes.Status200OK && route.Backends.Demand.Rule is not null ? route.Backends.Demand : null;
        demand?.Enter(route.Backends.Choice.HasOffers);
        try
        {
            await JoinAsync(socket, client, route, status);
        }
        finally
        {
            demand?.Leave();
        }
    }

    private async Task JoinAsync(Socket socket, ClientEnds client, ServedRoute route, int status)
    {
        var began = Stopwatch.GetTimestamp();
        var (backend, opened, problem) =
            status == StatusCodes.Status200OK ? await OpenOrWaitAsync(route.Backends, began) : (null, null, "");
        if (status == StatusCodes.Status200OK && opened is null)
            status = StatusCodes.Status503ServiceUnavailable;
        var time = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        route.Counter.Count(status, time, problem);
        log.Add(
            new(
                $"{client.Source.Address}",
                "TCP",
                route.Route.Host,
                "",
                status,
                time,
                route.Route.Service,
                backend?.Name ?? (route.Backends.Demand.Rule is { Sleeps: true } ? problem : "")
            )
        );
        if (opened is null)
            return;
        using var target = opened;
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            if (route.Route.Options.ProxyVersion is > 0 and var version)
                await target.GiveAsync(ProxyProtocol.Write(version, client.Source, client.Destination), stopping);
            using var source = new SocketEnd(socket);
            await source.JoinAsync(target, stopping);
        }
        finally
        {
            backend!.Leave();
        }
    }

    private async Task<(Backend? Backend, ConnectionEnd? End, string Problem)> OpenOrWaitAsync(
        BackendSet backends,
        long began
    )
    {
        while (true)
        {
            var changed = backends.Demand.Changed;
            var opened = await OpenAsync(backends);
            if (opened.End is not null)
                return opened;
            if (await backends.Demand.WaitAsync(changed, Stopwatch.GetElapsedTime(began), stopping) is { } problem)
                return (null, null, backends.Choice.JoinProblems(problem, opened.Problem));
        }
    }

    // With a connection, the instance has been entered. Nothing has been sent yet, so any other may be tried.
    private async Task<(Backend? Backend, ConnectionEnd? End, string Problem)> OpenAsync(BackendSet backends)
    {
        List<Backend>? tried = null;
        var beganMs = Libc.BootMs;
        var problem = "";
        while (
            Attempts.MayFollow(tried?.Count ?? 0, Libc.BootMs - beganMs)
            && backends.Choice.Pick(tried, Libc.BootMs, Random.Shared) is { } backend
        )
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            limit.CancelAfter(ConnectLimit);
            backend.Enter();
            try
            {
                var end = await backends.OpenTcpAsync(backend.Entry, limit.Token);
                backend.Counter.Answer(isFirst: false, hasFailed: false);
                return (backend, end, "");
            }
            catch (Exception failure) when (ConnectionEnd.IsBreak(failure))
            {
                backend.Leave();
                backend.Avoid(Libc.BootMs);
                (tried ??= []).Add(backend);
                if (failure is InstanceGoneException)
                    continue;
                // A service's clients can use up its tunnels, and that says nothing about the instance.
                if (failure is not ServiceBusyException)
                    backend.Counter.Answer(isFirst: false, hasFailed: true);
                problem =
                    $"{backend.Name}: {(limit.IsCancellationRequested ? "It did not answer in time." : failure.Message)}";
            }
        }
        return (null, null, problem);
    }
}
