using System.Net.Sockets;
using System.Security.Authentication;
using Crux.Monitoring.Alerts.Rules;

namespace Crux.Monitoring.Alerts.Sending;

/// <summary>Makes one attempt to deliver a message.</summary>
/// <remarks>Thread-safe. Exceptions and answers can hold parts of the URL, so a failure is told only in this class's own words.</remarks>
internal sealed class AlertSender(string flock, TimeProvider time)
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    public async Task<Delivery> SendAsync(AlertMessage message, string url, CancellationToken cancellationToken)
    {
        if (ReceiverUrls.FindProblem(url, message.Receiver.Type) is { } invalid)
            return new(invalid);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            return message.Receiver.Type == ReceiverType.Mail
                ? await MailSender.SendAsync(message, new Uri(url), flock, limit.Token)
                : await PostAsync(message, new Uri(url), limit.Token);
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            // Whatever a stranger's server provokes must not stop the daemon.
            return new(
                limit.IsCancellationRequested ? $"It did not answer within {Limit.TotalSeconds} s." : Explain(problem)
            );
        }
    }

    private static string Explain(Exception problem) =>
        problem switch
        {
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError }
            or SocketException { SocketErrorCode: SocketError.HostNotFound } => "Its host name does not resolve.",
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            or MailKit.Security.SslHandshakeException
            or { InnerException: AuthenticationException } => "TLS has failed. Check its certificate and its port.",
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } or SocketException =>
                "It can't be reached.",
            _ => "The connection broke, or its answer was not valid.",
        };

    private async Task<Delivery> PostAsync(AlertMessage message, Uri url, CancellationToken cancellationToken)
    {
        // A redirect would turn the POST into a GET, which a server may answer with 200.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false };
        using var client = new HttpClient(handler, disposeHandler: false);
        using var request = AlertRequests.Of(message, url, flock, time.GetUtcNow().ToUnixTimeMilliseconds());
        request.Headers.UserAgent.ParseAdd("crux");
        using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (answer.IsSuccessStatusCode)
            return Delivery.Done;
        var advice = (int)answer.StatusCode switch
        {
            429 => ", so it gets too many messages.",
            >= 300 and < 400 => ". Add it again with the URL that it redirects to.",
            401 or 403 or 404 or 405 or 410 => ". Check its URL.",
            400 or 415 or 422 => ". Check its --type.",
            _ => ".",
        };
        return new($"It answered {(int)answer.StatusCode}{advice}", PauseOf(answer));
    }

    // Discord's seconds may have a fraction, which the typed header does not take.
    private TimeSpan PauseOf(HttpResponseMessage answer)
    {
        if (answer.Headers.RetryAfter?.Date is { } date)
            return date - time.GetUtcNow();
        return
            answer.Headers.NonValidated.TryGetValues("Retry-After", out var values)
            && double.TryParse($"{values}", System.Globalization.CultureInfo.InvariantCulture, out var seconds)
            && seconds > 0
            ? TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue))
            : TimeSpan.Zero;
    }
}
