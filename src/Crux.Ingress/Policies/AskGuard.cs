using System.Collections.Frozen;
using System.Net;
using Crux.Gateway;
using Crux.Ingress.Serving;
using Crux.Linux;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Crux.Ingress.Policies;

/// <summary>The <c>ask</c> of one route: another service gets the head of each request, and decides.</summary>
/// <remarks>Thread-safe. Only an answer from 200 to 299 lets a request pass.</remarks>
internal sealed class AskGuard(TableAsk ask, BackendSet backends)
{
    /// <summary>For the whole answer. The client then gets 503.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30);

    /// <summary>These belong to one connection or to a body, and pass in neither direction.</summary>
    private static readonly FrozenSet<string> Unsent = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Host",
        "Connection",
        "Keep-Alive",
        "Proxy-Connection",
        "Upgrade",
        "TE",
        "Trailer",
        "Transfer-Encoding",
        "Content-Length",
        "Expect"
    );

    private readonly Uri _url = new(
        $"http://instance{ask.Target}",
        new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
    );

    /// <summary>If it returns false, the client has the service's answer, or the response has a status.</summary>
    public async ValueTask<bool> AdmitAsync(RoutedRequest request)
    {
        var context = request.Context;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        limit.CancelAfter(AnswerLimit);
        List<Backend>? tried = null;
        var beganMs = Libc.BootMs;
        while (
            Attempts.MayFollow(tried?.Count ?? 0, Libc.BootMs - beganMs)
            && backends.Choice.Pick(tried, Libc.BootMs, Random.Shared) is { } backend
        )
        {
            backend.Enter();
            try
            {
                using var question = QuestionOf(request, Dialer.IsDirect(backend.Entry, backends.Ports));
                using var answer = await backend.Client.SendAsync(question, limit.Token);
                if (answer.IsSuccessStatusCode)
                    Accept(answer, context);
                else
                    await RelayAsync(answer, context, limit.Token);
                return answer.IsSuccessStatusCode;
            }
            catch (Exception problem) when (problem is HttpRequestException || ConnectionEnd.IsBreak(problem))
            {
                if (context.Response.HasStarted)
                {
                    context.Abort();
                    return false;
                }
                context.Response.Clear();
                if (limit.IsCancellationRequested)
                    break;
                (tried ??= []).Add(backend);
            }
            finally
            {
                backend.Leave();
            }
        }
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return false;
    }

    private static async Task RelayAsync(HttpResponseMessage answer, HttpContext context, CancellationToken limit)
    {
        var response = context.Response;
        response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated))
        {
            if (!Unsent.Contains(name))
                response.Headers[name] = values.ToArray();
        }
        await response.StartAsync(limit);
        await answer.Content.CopyToAsync(response.Body, limit);
    }

    private HttpRequestMessage QuestionOf(RoutedRequest request, bool isHttp2)
    {
        var original = request.Context.Request;
        var question = new HttpRequestMessage(HttpMethod.Get, _url)
        {
            Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var headers = question.Headers;
        foreach (var (name, values) in original.Headers)
        {
            if (Unsent.Contains(name))
                continue;
            // HTTP/2 may send each cookie by itself.
            var separator = name.Equals("Cookie", StringComparison.OrdinalIgnoreCase) ? "; " : ", ";
            headers.TryAddWithoutValidation(name, string.Join(separator, values.ToArray()));
        }
        Set("Host", HordeNames.LocalOf(ask.Service));
        // Traefik's names, and then those that are usual with nginx.
        Set("X-Forwarded-Method", original.Method);
        Set("X-Forwarded-Uri", request.Path.Target);
        Set("X-Original-Method", original.Method);
        Set(
            "X-Original-URL",
            $"{(request.IsSecure ? "https" : "http")}://{original.Headers.Host}{request.Path.Target}"
        );
        return question;

        void Set(string name, string value)
        {
            headers.Remove(name);
            headers.TryAddWithoutValidation(name, value);
        }
    }

    private void Accept(HttpResponseMessage answer, HttpContext context)
    {
        foreach (var name in ask.Copied)
        {
            // The client's own must not stand in for one that the answer lacks.
            context.Request.Headers.Remove(name);
            if (answer.Headers.NonValidated.TryGetValues(name, out var values))
                context.Request.Headers[name] = values.ToArray();
        }
        // The service may have renewed the session.
        if (!answer.Headers.NonValidated.TryGetValues("Set-Cookie", out var cookies))
            return;
        var renewed = new StringValues([.. cookies]);
        context.Response.OnStarting(() =>
        {
            context.Response.Headers.Append("Set-Cookie", renewed);
            return Task.CompletedTask;
        });
    }
}
