using System.Net.Sockets;
using Crux.Client.Connect;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Configuration;

namespace Crux.Client.Apps;

/// <summary>Where an application finds its node, and the name that it gives there.</summary>
internal sealed record AppLink(string Socket, string Name)
{
    private static readonly TimeSpan ReconnectPause = TimeSpan.FromMilliseconds(300);

    /// <summary>Fills in what is null from section <c>Crux</c> of <paramref name="configuration"/>, and then of the environment.</summary>
    public static AppLink Of(IConfiguration? configuration, string? app, string? socket)
    {
        var environment = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        string? Read(string key) =>
            new[] { configuration, environment }
                .Select(it => it?[$"{ClientSettings.Section}:{key}"])
                .FirstOrDefault(value => !string.IsNullOrEmpty(value));

        // An instance that Crux started may use only its full name.
        var own = Read(nameof(CruxClientOptions.ClientName));
        var name = own is not null && (app is null || TrustParty.ApiOf(own) == app) ? own : app ?? ProgramName.Current;
        return NameRules.Holds(name)
            ? new AppLink(socket ?? Read(nameof(CruxClientOptions.Socket)) ?? CruxClientOptions.DefaultSocket, name)
            : throw new ArgumentException(
                $"'{name}' is not the name of an application: it needs {NameRules.InWords}.",
                nameof(app)
            );
    }

    /// <summary>Whether asking again would get the same refusal.</summary>
    public static bool IsFinal(RpcException problem) =>
        problem.StatusCode is StatusCode.PermissionDenied or StatusCode.InvalidArgument or StatusCode.Unimplemented;

    public static Task PauseAsync(CancellationToken cancellationToken) =>
        Task.Delay(ReconnectPause * (0.5 + Random.Shared.NextDouble()), cancellationToken);

    public GrpcChannel Open() =>
        GrpcChannel.ForAddress(
            "http://reeve",
            new GrpcChannelOptions
            {
                HttpHandler = HordeHeader.AddTo(
                    new SocketsHttpHandler
                    {
                        ConnectCallback = (_, cancellation) => ConnectAsync(cancellation),
                        UseProxy = false,
                        EnableMultipleHttp2Connections = true,
                    }
                ),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = ReeveLink.MaxAnswerBytes,
                ThrowOperationCanceledOnCancellation = true,
            }
        );

    /// <summary>Why a call failed, as a sentence.</summary>
    public string Describe(Exception problem) =>
        problem switch
        {
            RpcException { StatusCode: StatusCode.Unimplemented } =>
                $"The node at {Socket} has no store. It is an older fulcrum, or a TestFlock.",
            RpcException { Status: { DebugException: null, Detail: var detail } } => detail,
            _ =>
                $"The node at {Socket} can't be reached. Start fulcrum on this machine, let this user open its socket, or set Crux:Socket.",
        };

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Socket), cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
