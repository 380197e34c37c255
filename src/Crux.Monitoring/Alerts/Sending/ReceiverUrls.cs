using System.Net.Mail;
using System.Web;

namespace Crux.Monitoring.Alerts.Sending;

/// <summary>Checks a receiver's URL. It is a secret, so no message has a part of it.</summary>
public static class ReceiverUrls
{
    public const int MaxLength = 2_048;

    private const string MailExample = "'smtp://USER:PASSWORD@mail.example:587?to=ops@example.com'";

    /// <summary>The type that a URL shows; a webhook if it shows none.</summary>
    public static ReceiverType Guess(string url) =>
        Parse(url) switch
        {
            { Scheme: "smtp" or "smtps" } => ReceiverType.Mail,
            { Host: "hooks.slack.com" or "hooks.slack-gov.com" } => ReceiverType.Slack,
            { } uri when IsUnder(uri, "discord.com") || IsUnder(uri, "discordapp.com") => ReceiverType.Discord,
            { } uri when uri.Host.StartsWith("ntfy.", StringComparison.Ordinal) => ReceiverType.Ntfy,
            { } uri when uri.AbsolutePath.EndsWith("/api/v2/alerts", StringComparison.Ordinal) =>
                ReceiverType.Alertmanager,
            { Host: "hc-ping.com" } => ReceiverType.Heartbeat,
            _ => ReceiverType.Webhook,
        };

    /// <summary>Null if messages of this type can go there.</summary>
    public static string? FindProblem(string url, ReceiverType type) =>
        Parse(url) switch
        {
            _ when url.Length > MaxLength => $"A URL has at most {MaxLength} characters.",
            { Scheme: "smtp" or "smtps" } uri when type == ReceiverType.Mail => FindMailProblem(uri),
            _ when type == ReceiverType.Mail => $"Write a mail server as {MailExample}.",
            { Scheme: "http" or "https", AbsolutePath: "/" } when type == ReceiverType.Ntfy =>
                "End the URL with the topic, as in https://ntfy.example/TOPIC.",
            { Scheme: "http" or "https" } => null,
            _ =>
                "Write a URL that starts with https://, http:// or smtp://. In a password, write @ as %40, / as %2F and # as %23.",
        };

    /// <summary>Null if the URL has no user.</summary>
    internal static (string User, string Password)? LoginOf(Uri uri)
    {
        if (uri.UserInfo.Length == 0)
            return null;
        var parts = uri.UserInfo.Split(':', 2);
        return (Uri.UnescapeDataString(parts[0]), Uri.UnescapeDataString(parts.ElementAtOrDefault(1) ?? ""));
    }

    /// <summary>The values of a parameter, which may be repeated or have commas. A plus is no blank, because addresses have it.</summary>
    internal static string[] ValuesOf(Uri uri, string name) =>
        HttpUtility
            .ParseQueryString(uri.Query.Replace("+", "%2B", StringComparison.Ordinal))[name]
            ?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        ?? [];

    internal static bool UsesTls(Uri mail) =>
        mail.Scheme == "smtps" || ValuesOf(mail, "tls") is ["on"] || (ValuesOf(mail, "tls") is [] && !mail.IsLoopback);

    private static Uri? Parse(string url) =>
        !url.Any(char.IsControl) && Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Host.Length > 0
            ? uri
            : null;

    private static bool IsUnder(Uri uri, string domain) =>
        $".{uri.Host}".EndsWith($".{domain}", StringComparison.Ordinal);

    private static string? FindMailProblem(Uri uri)
    {
        var (to, from) = (ValuesOf(uri, "to"), ValuesOf(uri, "from"));
        if (to.Length == 0 || from.Length > 1 || !to.Concat(from).All(it => MailAddress.TryCreate(it, out _)))
            return $"Give 'to' one or more mail addresses, and 'from' at most one: {MailExample}.";
        if (ValuesOf(uri, "tls") is not ([] or ["on"] or ["off"]))
            return "Write tls=off for a server without STARTTLS, or leave it out.";
        return uri.UserInfo.Length > 0 && !UsesTls(uri) && !uri.IsLoopback
            ? "With tls=off, the password would travel in plain text. Remove one of the two."
            : null;
    }
}
