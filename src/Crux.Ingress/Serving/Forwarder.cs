using System.Diagnostics;
using System.Net;
using Crux.Gateway;
using Crux.Ingress.Forwarding;
using Crux.Ingress.Policies;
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

    private static readonly string TooManyWait =
        $"{WaitingRequests.Max} requests already wait for the service's answer.";

    /// <summary>If no instance answers, the response has its status and has not begun.</summary>
    public ValueTask<Outcome> SendAsync(
        HttpContext context,
        BackendSet backends,
        TimeSpan timeout,
        Stickiness? sticky = null
    ) =>
        backends.Demand.Rule is null
            ? SendNowAsync(context, backends, timeout, sticky)
            : SendOrWaitAsync(context, backends, timeout, sticky);

    private async ValueTask<Outcome> SendOrWaitAsync(
        HttpContext context,
        BackendSet backends,
        TimeSpan timeout,
        Stickiness? sticky
    )
    {
        var (demand, response) = (backends.Demand, context.Response);
        var began = Stopwatch.GetTimestamp();
        demand.Enter(backends.Choice.HasOffers);
        try
        {
            while (true)
            {
                var changed = demand.Changed;
                var outcome = await SendNowAsync(context, backends, timeout, sticky);
                // Only a request that no instance has seen may wait. That includes one that an instance refused as it fell asleep.
                var isUnseen =
                    outcome.AnsweredAt == 0
                    && response is { HasStarted: false, StatusCode: StatusCodes.Status503ServiceUnavailable };
                if (!isUnseen || outcome.Problem == TooManyWait)
                    return outcome;
                if (
                    await demand.WaitAsync(changed, Stopwatch.GetElapsedTime(began), context.RequestAborted)
                    is not { } problem
                )
                {
                    response.StatusCode = StatusCodes.Status200OK;
                    continue;
                }
                if (context.RequestAborted.IsCancellationRequested)
                    response.StatusCode = ClientLeft;
                return problem.Length == 0
                    ? outcome
                    : new(null, 0, backends.Choice.JoinProblems(problem, outcome.Problem));
            }
        }
        finally
        {
            demand.Leave();
        }
    }

    private async ValueTask<Outcome> SendNowAsync(
        HttpContext context,
        BackendSet backends,
        TimeSpan timeout,
        Stickiness? sticky
    )
    {
        var (request, response) = (context.Request, context.Response);
        var (outcome, status) = (new Outcome(null, 0, ""), StatusCodes.Status503ServiceUnavailable);
        if (HttpMethods.IsConnect(request.Method) && !RequestKinds.IsHttp2Upgrade(request))
        {
            response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return outcome;
        }
        timeout = RequestKinds.IsStream(request) ? RequestKinds.ForStream(timeout) : timeout;
        List<Backend>? tried = null;
        var beganMs = Libc.BootMs;
        while (Attempts.MayFollow(tried?.Count ?? 0, Libc.BootMs - beganMs))
        {
            var backend = sticky is null
                ? backends.Choice.Pick(tried, Libc.BootMs, Random.Shared)
                : sticky.Pick(backends.Choice, tried, Libc.BootMs);
            if (backend is null)
                break;
            if (!backends.Waiting.TryEnter())
            {
                outcome = outcome with { Problem = TooManyWait };
                break;
            }
            var attempt = new Attempt(backend.Counter, backends.Waiting);
            var ending = await TryAsync(
                context,
                backend,
                Dialer.IsDirect(backend.Entry, backends.Ports),
                attempt,
                timeout
            );
            var isWhole =
                ending == Ending.Answered || (RequestKinds.IsGrpc(request) && RequestKinds.HasGrpcFault(response));
            // The client must not take a part of an answer for the whole.
            if (!isWhole && response.HasStarted)
                context.Abort();
            if (isWhole || response.HasStarted)
                return new(backend, attempt.AnsweredAt, "");

            response.Clear();
            var problem =
                attempt.Problem is null || backend.IsGone ? outcome.Problem : $"{backend.Name}: {attempt.Problem}";
            outcome = new(backend, 0, problem);
            status = StatusOf(ending, attempt) ?? status;
            if (ending is Ending.Undelivered or Ending.Busy or Ending.Lost)
                backend.Avoid(Libc.BootMs);
            (tried ??= []).Add(backend);
            // A request that crashes its instance must not reach them all.
            var mayRepeat = tried.Count < Attempts.Granted && RequestKinds.IsRepeatable(request);
            if (ending is not (Ending.Undelivered or Ending.Busy) && !(ending == Ending.Lost && mayRepeat))
                break;
        }
        response.StatusCode = context.RequestAborted.IsCancellationRequested ? ClientLeft : status;
        return outcome;
    }

    // Null if the instance has not seen the request.
    private static int? StatusOf(Ending ending, Attempt attempt) =>
        ending switch
        {
            Ending.Undelivered or Ending.Busy => null,
            Ending.TimedOut => StatusCodes.Status504GatewayTimeout,
            Ending.WrongProtocol => StatusCodes.Status505HttpVersionNotsupported,
            Ending.ClientFailed => attempt.ClientStatus,
            Ending.ClientLeft => ClientLeft,
            _ => StatusCodes.Status502BadGateway,
        };

    private static async ValueTask<Ending> SendHttp1Async(
        HttpContext context,
        Backend backend,
        Attempt attempt,
        TimeSpan timeout
    )
    {
        var isRepeatable = RequestKinds.IsRepeatable(context.Request);
        for (var idle = backend.Pool.Take(isRepeatable); ; idle = null)
        {
            var connection = idle ?? new(await backend.ConnectAsync(context.RequestAborted));
            using var exchange = new Http1Exchange(context, connection, attempt, timeout);
            var ending = await exchange.RunAsync();
            if (exchange.IsReusable)
                backend.Pool.Keep(connection);
            else
                connection.Dispose();
            // The instance may have closed the idle connection just then, which is its right.
            if (ending != Ending.Lost || idle is null || !isRepeatable)
                return ending;
        }
    }

    private async ValueTask<Ending> TryAsync(
        HttpContext context,
        Backend backend,
        bool isDirect,
        Attempt attempt,
        TimeSpan timeout
    )
    {
        var ending = Ending.ClientLeft;
        backend.Enter();
        try
        {
            var isHttp2 = isDirect || (RequestKinds.IsGrpc(context.Request) && await backend.Http2.AskAsync());
            var version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11;
            ending =
                isHttp2 || RequestKinds.IsHttp2Upgrade(context.Request)
                    ? await new Http2Exchange(attempt).RunAsync(yarp, context, backend.Client, version, timeout)
                    : await SendHttp1Async(context, backend, attempt, timeout);
        }
        catch (NotDeliveredException problem)
        {
            attempt.Problem = problem.Message;
            ending = problem.Ending;
        }
        catch (Exception problem)
            when (ConnectionEnd.IsBreak(problem) && context.RequestAborted.IsCancellationRequested)
        {
            // The client has left while the connection was being made.
        }
        finally
        {
            backend.Leave();
            attempt.End(ending);
        }
        return ending;
    }
}
