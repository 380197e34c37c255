using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Node.Systems;
using Crux.Placement;
using Crux.Placement.Commands;
using Crux.Services.Hordes;
using Crux.Store;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Hordes.Actions;

/// <summary>Checks the signature and the signer's role of a call that has a <see cref="SignedAction"/>, and audits it.</summary>
/// <remarks>A signature only adds a condition: the connection needs its own role as before. It must run before a scope rewrites the request.</remarks>
internal sealed class ActionInterceptor(NodeContext node, IGroupInfo info, HordeMirror mirror, ScopeTable scopes)
    : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } signed
            ? RunAsync(signed, (IMessage)request, context, () => continuation(request, context))
            : continuation(request, context);

    public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } signed
            ? RunAsync(signed, request: null, context, () => continuation(requestStream, context))
            : continuation(requestStream, context);

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } signed
            ? RunAsync(signed, (IMessage)request, context, () =>
                WithoutReplyAsync(continuation(request, responseStream, context))
            )
            : continuation(request, responseStream, context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        Find(context) is { } signed
            ? RunAsync(signed, request: null, context, () =>
                WithoutReplyAsync(continuation(requestStream, responseStream, context))
            )
            : continuation(requestStream, responseStream, context);

    private static async Task<IMessage?> WithoutReplyAsync(Task call)
    {
        await call;
        return null;
    }

    private static bool ChangedNothing(object? reply) =>
        reply is IntentReply { Changed: false } or ManifestOutcome { Succeeded: false };

    // Every call of the node passes here, and RequestHeaders would copy all of its headers.
    private static Document? Find(ServerCallContext context) =>
        context.GetHttpContext().Request.Headers.ContainsKey(ActionFormat.Header)
            ? new(context.RequestHeaders.GetValueBytes(ActionFormat.Header))
            : null;

    private static RpcException Denied(string problem, string horde) =>
        new(
            new Status(
                StatusCode.PermissionDenied,
                $"The action is refused: {problem}. See 'crux {(horde.Length > 0 ? "horde " : "")}operator list'."
            )
        );

    private async Task<T> RunAsync<T>(Document signed, IMessage? request, ServerCallContext context, Func<Task<T>> call)
    {
        var entry = await AdmitAsync(signed, request, context);
        try
        {
            var reply = await call();
            await RecordAsync(ChangedNothing(reply) ? null : entry);
            return reply;
        }
        catch when (context.CancellationToken.IsCancellationRequested)
        {
            // The change may stand although its caller has left.
            await RecordAsync(entry);
            throw;
        }
    }

    // Returns the audit entry; null in a horde, whose scope writes its own.
    private async Task<HordeAction?> AdmitAsync(Document document, IMessage? request, ServerCallContext context)
    {
        var (caller, horde) = (CallerHorde.Find(context), CallerHorde.Of(context));
        if (
            document.Signed is not { } signed
            || document.Parse(SignedAction.Parser) is not { } action
            || action.Method != context.Method
            || action.Horde != horde
            || action.RequestSha256 != ActionFormat.HashOf(request)
        )
        {
            throw Denied("its signature is for another call", horde);
        }
        // A call that no scope limits to the horde concerns the whole flock, whatever horde it names.
        var scope = horde.Length > 0 ? scopes.Find(context.Method) : null;
        if (scope is not null)
            await mirror.LoadAsync(context.CancellationToken);
        var roles = scope is null ? node.Operators.RoleOf : mirror.Current.RolesIn(horde, scope.Needs);
        if (signed.FindProblem(ActionFormat.Kind, node.Facts.FlockId, roles) is { } problem)
            throw Denied(problem, horde);
        if (scope is null)
            return new HordeAuditStore(node, info).ActionOf("", signed.Signer, action.What);
        // Only the user of a socket gets the signer's name. A guest's rights depend on the key of its connection.
        if (caller is { Key: null, IsGuest: false, IsInstance: false })
            context.GetHttpContext().Features.Set(new CallerHorde(horde) { Key = signed.Signer });
        return null;
    }

    // The action is done, so a failure to record it goes to the log and not to the caller.
    private async Task RecordAsync(HordeAction? entry)
    {
        if (entry is null)
            return;
        try
        {
            await new HordeAuditStore(node, info).AddAsync(entry, AuditTrail.Work, CancellationToken.None);
        }
        catch (RpcException)
        {
            new HordeReporter(node.Loggers).NotRecorded(entry);
        }
    }
}
