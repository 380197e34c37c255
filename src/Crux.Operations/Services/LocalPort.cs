using System.Globalization;
using System.Net.Sockets;
using Crux.Gateway;
using Crux.Picket.Proxy;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>A port on this machine that leads to a service.</summary>
public static class LocalPort
{
    /// <summary>A further connection is reset.</summary>
    private const int MaxConnections = 256;

    /// <param name="name">A selector, which may end in <c>:PORT</c>.</param>
    public static async Task<int> ServeAsync(
        Session session,
        string name,
        string listen,
        Action<ConnectJson> opened,
        CancellationToken cancellationToken
    )
    {
        var target = TargetOf(name);
        using var acceptor = Listen(listen);
        var desk = new ProxyDesk.ProxyDeskClient(session.Node.Invoker);
        // One connection now, so that a wrong name, role or rule ends the command.
        using (var first = desk.Connect(session.Node.WithinElection(cancellationToken)))
            await OpenAsync(first, target, cancellationToken);
        opened(new(name, $"{acceptor.Address}"));
        await acceptor.RunAsync(MaxConnections, CarryAsync, cancellationToken);
        return ExitCode.Ok;

        async Task CarryAsync(Socket socket)
        {
            if (!LoopbackUser.IsOwn(socket))
                return;
            try
            {
                using var call = desk.Connect(cancellationToken: cancellationToken);
                await OpenAsync(call, target, cancellationToken);
                using var local = new SocketEnd(socket);
                // The node ends the call when it has delivered the last bytes.
                if (await local.JoinAsync(new CallEnd(call.ResponseStream, call.RequestStream), cancellationToken))
                    await call.ResponseStream.MoveNext(cancellationToken);
            }
            catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
            {
                session.Caller.LogWarning(
                    problem.Status.DebugException is null ? problem.Status.Detail : "The node does not answer."
                );
            }
        }
    }

    private static async Task OpenAsync(
        AsyncDuplexStreamingCall<ConnectionPart, ConnectionPart> call,
        ConnectionPart target,
        CancellationToken cancellationToken
    )
    {
        await call
            .RequestStream.WriteAsync(target, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // An earlier release ignores the port, and would connect to another one.
        if (await call.ResponseStream.MoveNext(cancellationToken) && call.ResponseStream.Current.Port != target.Port)
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    "The node's fulcrum is too old to choose a port. Upgrade it, or leave the port out."
                )
            );
    }

    private static ConnectionPart TargetOf(string text)
    {
        // The colon of "crux://" comes before the last slash.
        var colon = text.IndexOf(':', text.LastIndexOf('/') + 1);
        if (colon < 0)
            return new() { Name = text };
        var number = text[(colon + 1)..];
        return ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? new() { Name = text[..colon], Port = port }
            : throw new Failure(
                ExitCode.Usage,
                $"'{number}' is no port. Write a number from 1 to 65535, as in db1:5432."
            );
    }

    private static Acceptor Listen(string text)
    {
        if (
            !NetAddress.TryParse(
                text.Replace("localhost:", "127.0.0.1:", StringComparison.OrdinalIgnoreCase),
                out var address
            ) || address is not { IsV4: true, IsLoopback: true }
        )
            throw new Failure(
                ExitCode.Usage,
                $"--listen needs an IPv4 loopback address and a port, such as 127.0.0.1:8080, and '{text}' is not one."
            );
        try
        {
            return new Acceptor(address.ToEndPoint());
        }
        catch (SocketException problem)
        {
            throw new Failure(
                ExitCode.Refused,
                $"Can't listen on {address}: {problem.Message}. Give --listen another port."
            );
        }
    }
}
