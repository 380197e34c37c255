using System.Net;
using System.Net.Mail;
using System.Security.Authentication;
using System.Text;
using Crux.Monitoring.Alerts.Rules;

namespace Crux.Monitoring.Alerts.Sending;

/// <summary>Makes one attempt to deliver a message.</summary>
/// <remarks>Thread-safe. Exceptions and answers can hold parts of the URL, so a failure is told only in this class's own words.</remarks>
internal sealed class AlertSender(string flock, TimeProvider time)
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private const int SmtpPort = 25;

    public async Task<Delivery> SendAsync(AlertMessage message, string url, CancellationToken cancellationToken)
    {
        if (ReceiverUrls.FindProblem(url, message.Receiver.Type) is { } invalid)
            return new(invalid);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            return message.Receiver.Type == ReceiverType.Mail
                ? await MailAsync(message, new Uri(url), limit.Token)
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
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
                "Its host name does not resolve.",
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            or AuthenticationException
            or { InnerException: AuthenticationException } => "TLS has failed. Check its certificate and its port.",
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }
            or SmtpException { InnerException: not null and not SmtpException } => "It can't be reached.",
            SmtpException { StatusCode: not SmtpStatusCode.GeneralFailure and var code } =>
                $"The mail server answered {(int)code}. Check the login and the addresses.",
            SmtpException => "The mail server has refused the message. If it has no STARTTLS, add tls=off to the URL.",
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

    private async Task<Delivery> MailAsync(AlertMessage message, Uri url, CancellationToken cancellationToken)
    {
        var (to, login) = (ReceiverUrls.ValuesOf(url, "to"), ReceiverUrls.LoginOf(url));
        // Most servers take only the address of the account.
        var account = login is var (user, _) && MailAddress.TryCreate(user, out _) ? user : to[0];
        using var mail = new MailMessage
        {
            From = new(ReceiverUrls.ValuesOf(url, "from").FirstOrDefault(account), "Crux"),
            Subject = AlertText.TitleOf(message, flock),
            SubjectEncoding = Encoding.UTF8,
            Body = AlertText.BodyOf(message).ReplaceLineEndings("\r\n"),
            BodyEncoding = Encoding.UTF8,
        };
        Array.ForEach(to, mail.To.Add);
        mail.Headers.Add("Message-ID", $"<{Guid.NewGuid():N}@{mail.From.Host}>");
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        using var client = new SmtpClient(url.IdnHost, url.Port > 0 ? url.Port : SmtpPort)
        {
            EnableSsl = ReceiverUrls.UsesTls(url),
            Credentials = login is var (name, password) ? new NetworkCredential(name, password) : null,
        };
        await client.SendMailAsync(mail, cancellationToken);
        return Delivery.Done;
    }
}
