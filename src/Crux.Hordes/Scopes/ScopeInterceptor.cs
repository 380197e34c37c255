using Crux.Hordes.Peers;
using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Plumbing;
using Crux.Services.Hordes;
using Crux.Store;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Hordes.Scopes;

/// <summary>Checks the rights of a horde's operator, and applies the <see cref="ScopeTable"/> to every call that names a horde.</summary>
internal sealed class ScopeInterceptor(NodeContext node, IGroupInfo info, HordeMirror mirror, ScopeTable table)
    : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        return Find(context) is { } scoped ? AnswerAsync(scoped) : continuation(request, context);

        async Task<TResponse> AnswerAsync(Scoped call)
        {
            var reply = default(TResponse);
            await RunAsync(call, context, async () =>
                reply = (TResponse)call.Scope.Reply(await continuation(call.Request(request), context), call.Call)
            );
            return reply!;
        }
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } call
            ? RunAsync(call, context, () =>
                continuation(call.Request(request), new Writer<TResponse>(responseStream, call), context)
            )
            : continuation(request, responseStream, context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } call
            ? RunAsync(call, context, () =>
                continuation(
                    new Reader<TRequest>(requestStream, call),
                    new Writer<TResponse>(responseStream, call),
                    context
                )
            )
            : continuation(requestStream, responseStream, context);

    public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is null
            ? continuation(requestStream, context)
            : throw new InvalidOperationException("No method of this kind can be limited to a horde.");

    private Scoped? Find(ServerCallContext context)
    {
        if (
            CallerHorde.Find(context) is not { } caller
            || caller is { IsGuest: false, Name: "" }
            || FederationService.Has(context.Method)
        )
            return null;
        mirror.Start();
        return table.Find(context.Method) is { } scope
                ? new(scope, new(node, info, mirror, caller, context.CancellationToken))
            : caller.IsGuest
                ? throw new InvalidOperationException("The gate has let a guest through to a method without a scope.")
            : null;
    }

    private async Task RunAsync(Scoped scoped, ServerCallContext context, Func<Task> run)
    {
        var call = scoped.Call;
        // Another node may have made the horde or the grant a moment ago.
        if (scoped.FindRefusal() is not null)
            await ((Task)mirror.SyncAsync(call.Cancellation, isBrief: mirror.Loaded.IsCompleted)).ConfigureAwait(
                mirror.Loaded.IsCompleted ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None
            );
        try
        {
            scoped.Demand();
            await (scoped.Scope.Prepare?.Invoke(call) ?? Task.CompletedTask);
            await run();
        }
        catch (RpcException problem)
        {
            if (call.IsGuest && problem.StatusCode == StatusCode.PermissionDenied)
                new HordeReporter(node.Loggers).Refused(
                    node.Operators.NameOf(call.Caller.Key!.Value),
                    context.Method,
                    call.Horde
                );
            throw new RpcException(new(problem.StatusCode, call.Localize(problem.Status.Detail)), problem.Trailers);
        }
        if (call.Audit is { } what)
            await RecordAsync(call, what);
    }

    private async Task RecordAsync(HordeCall call, string what)
    {
        var audit = new HordeAuditStore(node, info);
        var action = audit.ActionOf(call.Horde, call.Actor, what);
        try
        {
            await audit.AddAsync(action, call.Trail, CancellationToken.None);
        }
        catch (RpcException)
        {
            new HordeReporter(node.Loggers).NotRecorded(action);
        }
    }

    private sealed record Scoped(CallScope Scope, HordeCall Call)
    {
        public RpcException? FindRefusal()
        {
            var (hordes, horde) = (Call.Mirror.Current, Call.Horde);
            if (
                Call.IsGuest
                && hordes.RightsOf(Call.Caller.Key!.Value, horde) is var rights
                && (rights & Scope.Needs) == 0
            )
            {
                return new(
                    new(
                        StatusCode.PermissionDenied,
                        horde.Length == 0 ? ScopeRefusals.NoHorde
                            : rights == HordeRights.None
                                ? $"This key has no role in a horde '{horde}'. Check --horde and {HordeNames.Variable}."
                            : $"This needs the role {HordeFormat.Roles.First(role => (role.Value & Scope.Needs) != 0).Key} in the horde '{horde}'. See 'crux horde operator list'."
                    )
                );
            }
            // An instance needs neither the keepers nor the node's copy.
            return Call.Caller.IsInstance || hordes.Book.Hordes.ContainsKey(horde)
                ? null
                : CallFault.Refused(
                    $"There is no horde '{horde}'. Check --horde and {HordeNames.Variable}, or see 'crux horde list'."
                );
        }

        /// <summary>Also for each message of a stream, which so ends with its operator's role.</summary>
        public void Demand()
        {
            if (FindRefusal() is { } refusal)
                throw refusal;
        }

        public T Request<T>(T request)
        {
            Demand();
            Scope.Request(request!, Call);
            return request;
        }
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> inner, Scoped scoped) : IAsyncStreamReader<T>
    {
        public T Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken) =>
            await inner.MoveNext(cancellationToken) && scoped.Request(inner.Current) is not null;
    }

    private sealed class Writer<T>(IServerStreamWriter<T> inner, Scoped scoped) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            scoped.Demand();
            return inner.WriteAsync((T)scoped.Scope.Reply(message!, scoped.Call), cancellationToken);
        }
    }
}
