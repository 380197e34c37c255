using Crux.Documents;
using Crux.Hordes;
using Crux.Hordes.Actions;
using Crux.Machines.Flock.Authority;
using Crux.Services.Operator;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Operations.Actions;

/// <summary>Signs each call of one operation that changes something, so that the node checks the key's role and audits them.</summary>
/// <param name="what">The words for the audit trail.</param>
public sealed class ActionSigner(string? keyPath, string flockId, string what) : Interceptor
{
    public const string NoKey = "Changes need an operator key. Start crux again with --operator-key FILE.";

    private Func<Status>? _lastStatus;

    /// <summary>Whether the node refused the command's last call for lack of a role.</summary>
    public bool WasDenied
    {
        get
        {
            try
            {
                return _lastStatus?.Invoke().StatusCode == StatusCode.PermissionDenied;
            }
            catch (InvalidOperationException)
            {
                // The command ended before that call did.
                return false;
            }
        }
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(request, Sign(request, context));
        _lastStatus = call.GetStatus;
        return call;
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(request, Sign(request, context));
        _lastStatus = call.GetStatus;
        return call;
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(Sign(request: null, context));
        _lastStatus = call.GetStatus;
        return call;
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncClientStreamingCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(Sign(request: null, context));
        _lastStatus = call.GetStatus;
        return call;
    }

    // The request is null for a stream of requests.
    private ClientInterceptorContext<TRequest, TResponse> Sign<TRequest, TResponse>(
        TRequest? request,
        ClientInterceptorContext<TRequest, TResponse> context
    )
        where TRequest : class
        where TResponse : class
    {
        var needsSignature = ChangingCalls.NeedsSignature(context.Method.FullName, request);
        if (keyPath is null)
            return needsSignature ? throw new Failure(ExitCode.Usage, NoKey) : context;

        using var key = OperatorOrders.Read(keyPath);
        Metadata headers =
        [
            .. context.Options.Headers ?? [],
            new(CallerRole.KeyHeader, OperatorRoster.KeyOf(key.PublicKey).ToString()),
        ];
        if (needsSignature)
        {
            var action = new SignedAction
            {
                Method = context.Method.FullName,
                RequestSha256 = ActionFormat.HashOf((IMessage?)request),
                Horde = headers.GetValue(HordeNames.Header) ?? "",
                What = what + StepOf(typeof(TRequest)),
            };
            headers.Add(
                ActionFormat.Header,
                SignedDocument.Sign(key.Signer, ActionFormat.Kind, flockId, action.ToByteArray())
            );
        }

        return new(context.Method, context.Host, context.Options.WithHeaders(headers));
    }

    // An apply uploads first, and may be refused afterwards. That entry must not read as if it had been done.
    private static string StepOf(Type request) => request == typeof(Crux.Pastiche.PutRequest) ? ": upload" : "";
}
