using System.Diagnostics;
using System.Net;
using Crux.Gateway;
using Crux.Linux;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Crux.Ingress.Serving;

/// <summary>Passes a request to an instance, and to another if that is safe.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Forwarder(IHttpForwarder yarp)
{
    /// <summary>The status in the access log of a request whose client has left before the answer.</summary>
    public const int ClientLeft = 499;

    private const int MaxAttempts = 4;

    /// <summary>A stream that moves no byte for so long is ended.</summary>
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromHours(1);

    /// <summary>If a client gives up after so long, that counts as a time-out of the instance.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>If no instance answers, the response has its status and has not begun.</summary>
    public async ValueTask<Outcome> SendAsync(HttpContext context, BackendSet backends, TimeSpan timeout)
    {
        var isGrpc = RequestKinds.IsGrpc(context.Request);
        timeout = RequestKinds.IsStream(context.Request) && timeout < StreamTimeout ? StreamTimeout : timeout;
        var (outcome, status) = (new Outcome(null, 0, ""), StatusCodes.Status503ServiceUnavailable);
        for (List<Backend>? tried = null; tried is not { Count: MaxAttempts }; (tried ??= []).Add(outcome.Instance!))
        {
            if (backends.Choice.Pick(tried, Libc.BootMs, Random.Shared) is not { } backend)
                break;
            var isHttp2 = isGrpc || Dialer.IsDirect(backend.Entry, backends.Ports);
            var config = new ForwarderRequestConfig
            {
                Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                ActivityTimeout = timeout,
            };
            var (error, answeredAt) = await TryAsync(context, backend, config, isGrpc);
            if (error == ForwarderError.None || answeredAt != 0)
                return new(backend, answeredAt, "");
            var undelivered = FindUndelivered(context.GetForwarderErrorFeature()?.Exception);
            outcome = new(
                backend,
                0,
                undelivered is null || backend.IsGone ? outcome.Problem : $"{backend.Name}: {undelivered.Message}"
            );
            if (undelivered is null)
                status = context.RequestAborted.IsCancellationRequested ? ClientLeft : context.Response.StatusCode;
            var isLost = undelivered is not null || error == ForwarderError.Request;
            if (isLost)
                backend.Avoid(Libc.BootMs);
            if (
                !isLost
                || context.Response.HasStarted
                || (undelivered is null && !RequestKinds.IsRepeatable(context.Request))
            )
                break;
            context.Response.Clear();
        }
        if (!context.Response.HasStarted)
            context.Response.StatusCode = status;
        return outcome;
    }

    private static NotDeliveredException? FindUndelivered(Exception? problem) =>
        problem is null ? null : problem as NotDeliveredException ?? FindUndelivered(problem.InnerException);

    private async ValueTask<(ForwarderError Error, long AnsweredAt)> TryAsync(
        HttpContext context,
        Backend backend,
        ForwarderRequestConfig config,
        bool isGrpc
    )
    {
        var began = Stopwatch.GetTimestamp();
        var attempt = new Attempt(backend.Counter);
        var client = backend.Enter();
        var error = ForwarderError.None;
        try
        {
            error = await yarp.SendAsync(context, Attempt.Destination, client, config, attempt);
            return (error, attempt.AnsweredAt);
        }
        finally
        {
            backend.Leave();
            attempt.End(
                error switch
                {
                    ForwarderError.None => isGrpc && RequestKinds.HasGrpcFault(context.Response),
                    ForwarderError.Request
                    or ForwarderError.RequestTimedOut
                    or ForwarderError.RequestBodyDestination
                    or ForwarderError.ResponseHeaders
                    or ForwarderError.ResponseBodyDestination => true,
                    ForwarderError.RequestCanceled => Stopwatch.GetElapsedTime(began) >= Patience,
                    _ => false,
                }
            );
        }
    }
}
