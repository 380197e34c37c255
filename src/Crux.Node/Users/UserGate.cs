using Crux.Linux;
using Crux.Listening;
using Crux.Node.Security;
using Crux.Services;
using Crux.Services.Operator;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Node.Users;

/// <summary>Holds each user of the Unix socket to a share of its connections, streams and calls. Root and fulcrum's own user are not counted: who has root has the machine.</summary>
/// <param name="places">Connections that the socket has in all.</param>
/// <param name="userOf">Whose process is at the other end.</param>
/// <param name="time">Measures how long a request waits for room, and a stream is kept.</param>
internal sealed class UserGate(int places, Func<PeerProcess, uint> userOf, TimeProvider time)
{
    /// <summary>Connections at once of one user, or half of all if that is less; a process has one, and one more where it watches very much. The next is closed at once.</summary>
    public const int MaxConnections = 1_024;

    /// <summary>Calls at once of one user, streams that are open included: half of the watches and of the beating processes that a node has. The next is answered RESOURCE_EXHAUSTED.</summary>
    public const int MaxCalls = 2_048;

    /// <summary>The same of an operator's calls, which count apart: they build whole lists of members, rules or history for each who asks.</summary>
    public const int MaxOperatorCalls = 32;

    private readonly UserShares _connections = new(Math.Min(MaxConnections, places / 2));
    private readonly UserShares _streams = new(KeptStreams.MaxOfUser);
    private readonly UserShares _calls = new(MaxCalls);
    private readonly UserShares _operatorCalls = new(MaxOperatorCalls);
    private readonly UserShares _requestBytes = new(MeteredRequest.MaxHeldBytes);
    private int _connectionsOfAll;

    /// <summary>Finds out whose a connection is, and closes it where it is one too many.</summary>
    public async Task LetInAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var process = connection.Features.Get<IConnectionSocketFeature>() is { } feature ? PeerProcess.Of(feature.Socket) : null;
        connection.Features.Set(process);
        var user = process is null ? uint.MaxValue : userOf(process);
        if (SecretFile.Trusts(user, Posix.EffectiveUser))
        {
            await next(connection);
            return;
        }
        if (!_connections.TryTake(user))
        {
            connection.Abort(new ConnectionAbortedException("The user's processes have too many connections."));
            return;
        }
        connection.Features.Set(new LocalUser(user));
        try
        {
            // An eighth is left to root: one person may have many users.
            if (Interlocked.Increment(ref _connectionsOfAll) <= places - (places / 8))
                await ServeAsync(connection, user, next);
            else
                connection.Abort(new ConnectionAbortedException("The users' processes have too many connections."));
        }
        finally
        {
            Interlocked.Decrement(ref _connectionsOfAll);
            _connections.Return(user);
        }
    }

    /// <summary>Passes a call on, or answers that it is one too many.</summary>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<LocalUser>() is not { Id: var user })
        {
            await next(context);
            return;
        }
        var (calls, kind) = VerbRoles.For(context.Request.Path.Value ?? "") is null ? (_calls, "calls") : (_operatorCalls, "calls of an operator");
        if (!calls.TryTake(user))
        {
            BareAnswer.Refuse(
                context, StatusCode.ResourceExhausted, $"The processes of user {user} have {calls.Most} {kind} to this node open, and that is the most of one user: end some, or run them as several users.");
            return;
        }
        try
        {
            using var request = new MeteredRequest(context, _requestBytes, user, time);
            context.Features.Set<IRequestBodyPipeFeature>(request);
            await next(context);
            // gRPC leaves a single answer to Kestrel, which keeps it for as long as it is not read: so long the call counts.
            if (context.Response.BodyWriter.UnflushedBytes > 0)
                await context.Response.BodyWriter.FlushAsync();
        }
        finally
        {
            calls.Return(user);
        }
    }

    private async Task ServeAsync(ConnectionContext connection, uint user, ConnectionDelegate next)
    {
        using var streams = new KeptStreams(_streams, user);
        await using var looks = time.CreateTimer(_ => streams.Look(), null, KeptStreams.LookPeriod, KeptStreams.LookPeriod);
        connection.Transport = new MeteredTransport(connection, streams);
        await next(connection);
        // Kestrel would wait for minutes until its last words are read, with the connection's place and streams, which by then were nobody's.
        await connection.Transport.Output.CompleteAsync();
        await Task.Delay(ClosedConnection.EndLimit, time, connection.ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        connection.Abort(new ConnectionAbortedException("The connection is over."));
    }
}
