using System.CommandLine;
using System.Net.Sockets;
using Crux.Cli.Text;
using Crux.Gateway;
using Crux.Picket.Proxy;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary><c>crux connect</c>: a local port that leads to a service.</summary>
internal static class ConnectCommand
{
    /// <summary>A further connection is reset.</summary>
    private const int MaxConnections = 256;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = UnsetVariable.Refuse(
            new Argument<string>("API") { Description = "A service, or one version of it" }
        );
        var listen = new Option<string>("--listen")
        {
            Description = "An IPv4 loopback address; port 0 takes a free one",
            HelpName = "ADDRESS:PORT",
            DefaultValueFactory = _ => "127.0.0.1:0",
        };
        var command = new TaughtCommand(
            "connect",
            "Opens a local port that leads to a service, until Ctrl-C.",
            Traits.InHorde
        )
        {
            Arguments = { name },
            Options = { listen },
            Examples = [("crux connect db1 --listen 127.0.0.1:5432", "then: psql -h 127.0.0.1")],
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var code = await PlacementClient.Action(terminal, options, (client, stop) =>
                    ListenAsync(client, parsed.GetValue(name)!, parsed.GetValue(listen)!, stop)
                )(parsed, token);
                return code == ExitCode.Interrupted ? ExitCode.Ok : code;
            }
        );
        return command;
    }

    private static async Task<int> ListenAsync(
        PlacementClient client,
        string name,
        string text,
        CancellationToken cancellationToken
    )
    {
        using var acceptor = Listen(text);
        var desk = new ProxyDesk.ProxyDeskClient(client.Node.Invoker);
        // One connection now, so that a wrong name, role or rule ends the command.
        using (var first = desk.Connect(client.Options(cancellationToken)))
            await OpenAsync(first, name, cancellationToken);
        client.Run.Tell(
            () => new ConnectJson(name, $"{acceptor.Address}"),
            terminal =>
                terminal.Out.WriteLine($"{acceptor.Address} leads to {name}, for this user and root. Ctrl-C ends it.")
        );
        await acceptor.RunAsync(MaxConnections, ServeAsync, cancellationToken);
        return ExitCode.Ok;

        async Task ServeAsync(Socket socket)
        {
            if (!LoopbackUser.IsOwn(socket))
                return;
            try
            {
                using var call = desk.Connect(cancellationToken: cancellationToken);
                await OpenAsync(call, name, cancellationToken);
                using var local = new SocketEnd(socket);
                // The node ends the call when it has delivered the last bytes.
                if (await local.JoinAsync(new CallEnd(call.ResponseStream, call.RequestStream), cancellationToken))
                    await call.ResponseStream.MoveNext(cancellationToken);
            }
            catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
            {
                Paragraph.Write(
                    client.Run.Terminal.Error,
                    client.Run.Terminal,
                    new Cell("!", Tone.Warn),
                    problem.Status.DebugException is null ? problem.Status.Detail : "The node does not answer."
                );
            }
        }
    }

    private static async Task OpenAsync(
        AsyncDuplexStreamingCall<ConnectionPart, ConnectionPart> call,
        string name,
        CancellationToken cancellationToken
    )
    {
        await call
            .RequestStream.WriteAsync(new ConnectionPart { Name = name }, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await call.ResponseStream.MoveNext(cancellationToken);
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
