using Crux.Documents;
using Crux.Intent;
using Crux.Placement;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Monitoring.Events;

/// <summary>Records the operators' changes to placement, which explain the starts and stops that follow.</summary>
internal sealed class IntentEvents(EventDriver events) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    ) =>
        typeof(TResponse) == typeof(IntentReply)
            ? RecordAsync(request, context.Method, continuation(request, context))
            : continuation(request, context);

    private async Task<T> RecordAsync<T>(object request, string method, Task<T> call)
    {
        var (began, reply) = (DateTimeOffset.UtcNow, await call);
        var (what, service) = (request, Path.GetFileName(method)) switch
        {
            _ when reply is not IntentReply { Changed: true } => ("", ""),
            (ApplyRequest apply, "Apply")
                when SignedDocument.TryRead(apply.Document.Memory, out var document)
                    && ListBody.Parser.ParseFrom(document.Body.Span) is var body => (
                $"applied the list {HordeNames.Qualify(body.Horde, body.Name)}",
                ""
            ),
            (NameRequest list, "Delete") => ($"deleted the list {list.Name}", ""),
            (NameRequest named, "Restart") => ($"restarted {named.Name}", named.Name),
            (NameRequest job, "RunJob") => ($"started the job {job.Name}", job.Name),
            (ControlRequest control, _) => (
                $"asked to {control.Action} the rollout of {control.Service}",
                control.Service
            ),
            (DrainRequest drain, _) => ($"{(drain.Undo ? "ended" : "began")} the drain of {drain.NodeName}", ""),
            (RebalanceRequest, _) => ("began a rebalance", ""),
            _ => ("", ""),
        };
        if (what.Length > 0)
            events.Add(
                new()
                {
                    UnixMs = began.ToUnixTimeMilliseconds(),
                    Kind = "operator",
                    Service = service,
                    Text = $"An operator {what}.",
                }
            );
        return reply;
    }
}
