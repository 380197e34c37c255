using Crux.Monitoring.Alerts.Rules;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace Crux.Monitoring.Alerts.Sending;

/// <summary>Hands one message to a mail server.</summary>
internal static class MailSender
{
    private const int ImplicitTlsPort = 465;

    /// <summary>Returns what the server has refused. It throws if the connection fails.</summary>
    public static async Task<Delivery> SendAsync(
        AlertMessage message,
        Uri url,
        string flock,
        CancellationToken cancellationToken
    )
    {
        using var mail = Compose(message, url, flock);
        // As for a webhook. A private authority often has no list of revocations.
        using var client = new SmtpClient { CheckCertificateRevocation = false };
        var security =
            url is { Scheme: "smtps" } or { Port: ImplicitTlsPort } ? SecureSocketOptions.SslOnConnect
            : ReceiverUrls.UsesTls(url) ? SecureSocketOptions.StartTls
            : SecureSocketOptions.None;
        try
        {
            await client.ConnectAsync(url.IdnHost, Math.Max(url.Port, 0), security, cancellationToken);
            if (ReceiverUrls.LoginOf(url) is var (user, password))
                await client.AuthenticateAsync(user, password, cancellationToken);
            await client.SendAsync(mail, cancellationToken);
        }
        catch (NotSupportedException)
        {
            return client.IsConnected
                ? new("The mail server takes no login. Remove that from the URL.")
                : new("The mail server has no STARTTLS. Use smtps://, or add tls=off to the URL.");
        }
        catch (Exception problem) when (problem is AuthenticationException or MailKit.ServiceNotAuthenticatedException)
        {
            return new("The mail server has refused the login. Check the user and the password in the URL.");
        }
        catch (SmtpCommandException refusal)
        {
            return new($"The mail server answered {(int)refusal.StatusCode}. Check the addresses.");
        }
        // The message is delivered, so a failure here must not have it sent again.
        await client
            .DisconnectAsync(quit: true, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Delivery.Done;
    }

    private static MimeMessage Compose(AlertMessage message, Uri url, string flock)
    {
        var to = ReceiverUrls.ValuesOf(url, "to");
        // Most servers take only the address of the account.
        var account = ReceiverUrls.LoginOf(url) is var (user, _) && user.Contains('@') ? user : to[0];
        var from = MailboxAddress.Parse(ReceiverUrls.ValuesOf(url, "from").FirstOrDefault(account));
        from.Name = "Crux";
        var mail = new MimeMessage
        {
            Subject = AlertText.TitleOf(message, flock),
            MessageId = $"{Guid.NewGuid():N}@{from.Domain}",
            Body = new TextPart("plain")
            {
                Text = AlertText.BodyOf(message),
                ContentTransferEncoding = ContentEncoding.Base64,
            },
        };
        mail.From.Add(from);
        mail.To.AddRange(to.Select(address => MailboxAddress.Parse(address)));
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        return mail;
    }
}
