using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Monitoring.Alerts.Rules;

namespace Crux.Monitoring.Alerts.Sending;

/// <summary>Puts a message into the form of each receiver that takes HTTP. It does no IO.</summary>
internal static class AlertRequests
{
    /// <summary>Discord refuses more than 2,000 characters. Slack splits a text above 4,000, and escaping lengthens it.</summary>
    private const int ChatLength = 1_900;

    /// <summary>ntfy makes an attachment of more than 4,096 bytes, and a character takes up to three.</summary>
    private const int NtfyLength = 1_300;

    /// <summary>Each list of a JSON message ends after so many.</summary>
    private const int MaxListed = 500;

    private const int SuppressEmbeds = 1 << 2;

    /// <summary>Alertmanager ends an alert of which it hears nothing for so long. That covers a change of sender.</summary>
    private static readonly TimeSpan Validity = 5 * ReceiverPace.RepeatPeriod;

    public static HttpRequestMessage Of(AlertMessage message, Uri url, string flock, long unixMs)
    {
        var type = message.Receiver.Type;
        var request = new HttpRequestMessage(type == ReceiverType.Heartbeat ? HttpMethod.Get : HttpMethod.Post, url);
        if (ReceiverUrls.LoginOf(url) is var (user, password))
            request.Headers.Authorization = new(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))
            );
        if (type == ReceiverType.Alertmanager && !url.AbsolutePath.EndsWith("/alerts", StringComparison.Ordinal))
            request.RequestUri = new UriBuilder(url) { Path = $"{url.AbsolutePath.TrimEnd('/')}/api/v2/alerts" }.Uri;
        if (type == ReceiverType.Ntfy)
            AddNtfy(request, message, flock);
        else if (type != ReceiverType.Heartbeat)
            request.Content = new StringContent(
                JsonOf(message, flock, unixMs).ToJsonString(),
                new System.Net.Http.Headers.MediaTypeHeaderValue("application/json")
            );
        return request;
    }

    private static JsonNode JsonOf(AlertMessage message, string flock, long unixMs) =>
        message.Receiver.Type switch
        {
            ReceiverType.Slack => OfSlack(ChatTextOf(message, flock)),
            ReceiverType.Discord => OfDiscord(ChatTextOf(message, flock)),
            ReceiverType.Alertmanager => ListOf(
                message.Ended.Take(MaxListed).Concat(message.Open.OrderBy(it => !it.Problem.Critical).Take(MaxListed)),
                alert => OfAlertmanager(alert, flock, unixMs),
                2 * MaxListed
            ),
            _ => new JsonObject
            {
                ["version"] = 1,
                ["flock"] = flock,
                ["receiver"] = message.Receiver.Name,
                ["status"] = message.Raised.Count > 0 ? "firing" : "resolved",
                ["title"] = AlertText.TitleOf(message, flock),
                ["text"] = AlertText.BodyOf(message),
                ["firing"] = ListOf(message.Raised, OfWebhook, MaxListed),
                ["resolved"] = ListOf(message.Ended, OfWebhook, MaxListed),
                ["open"] = message.Open.Count,
            },
        };

    private static JsonArray ListOf(IEnumerable<Alert> alerts, Func<Alert, JsonNode?> form, int limit) =>
        new([.. alerts.Take(limit).Select(form)]);

    private static string ChatTextOf(AlertMessage message, string flock) =>
        AlertText.Cut($"{AlertText.TitleOf(message, flock)}\n{AlertText.BodyOf(message)}", ChatLength);

    // Slack reads <…> as a mention or a link. Mattermost and others, which take its form, read a bare @name too.
    private static JsonObject OfSlack(string text) =>
        new()
        {
            ["text"] = new StringBuilder(text)
                .Replace("&", "&amp;")
                .Replace("<", "&lt;")
                .Replace(">", "&gt;")
                .Replace("@", "@\u200B")
                .ToString(),
            ["mrkdwn"] = false,
            ["unfurl_links"] = false,
            ["unfurl_media"] = false,
        };

    // Discord has no plain text but a code block, which a backtick could end.
    private static JsonObject OfDiscord(string text) =>
        new()
        {
            ["content"] = $"```\n{text.Replace('`', '\'')}\n```",
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
            ["flags"] = SuppressEmbeds,
        };

    private static void AddNtfy(HttpRequestMessage request, AlertMessage message, string flock)
    {
        var title = Convert.ToBase64String(Encoding.UTF8.GetBytes(AlertText.TitleOf(message, flock)));
        request.Headers.Add("Title", $"=?UTF-8?B?{title}?=");
        request.Headers.Add(
            "Priority",
            message.IsCritical ? "urgent"
                : message.Raised.Count > 0 ? "high"
                : "default"
        );
        request.Headers.Add("Tags", message.Raised.Count > 0 ? "warning" : "white_check_mark");
        request.Content = new StringContent(AlertText.Cut(AlertText.BodyOf(message), NtfyLength));
    }

    private static JsonObject OfWebhook(Alert alert) =>
        new()
        {
            ["id"] = IdOf(alert),
            ["kind"] = alert.Problem.Kind,
            ["severity"] = SeverityOf(alert),
            ["subject"] = alert.Problem.Subject,
            ["service"] = alert.Problem.Service,
            ["list"] = alert.Problem.List,
            ["horde"] = HordeNames.HordeOf(alert.Problem.Service),
            ["text"] = alert.Problem.Text,
            ["advice"] = alert.Problem.Advice,
            ["since"] = TimeOf(alert.SinceUnixMs),
            ["ended"] = alert.EndedUnixMs > 0 ? TimeOf(alert.EndedUnixMs) : null,
        };

    // One name for all, so that grouping by 'alertname' gives one notification for one failure.
    private static JsonObject OfAlertmanager(Alert alert, string flock, long unixMs) =>
        new()
        {
            ["labels"] = new JsonObject
            {
                ["alertname"] = "Crux",
                ["severity"] = SeverityOf(alert),
                ["crux_flock"] = flock,
                ["crux_id"] = IdOf(alert),
                ["crux_kind"] = alert.Problem.Kind,
                ["crux_subject"] = alert.Problem.Subject,
                ["crux_service"] = alert.Problem.Service,
                ["crux_list"] = alert.Problem.List,
                ["crux_horde"] = HordeNames.HordeOf(alert.Problem.Service),
            },
            ["annotations"] = new JsonObject
            {
                ["summary"] = alert.Problem.Text,
                ["description"] = alert.Problem.Advice,
            },
            ["startsAt"] = TimeOf(alert.SinceUnixMs),
            ["endsAt"] = TimeOf(alert.EndedUnixMs > 0 ? alert.EndedUnixMs : unixMs + (long)Validity.TotalMilliseconds),
        };

    private static string IdOf(Alert alert) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(alert.Problem.Key)).AsSpan(0, 8));

    private static string SeverityOf(Alert alert) => alert.Problem.Critical ? "critical" : "warning";

    private static string TimeOf(long unixMs) =>
        DateTimeOffset
            .FromUnixTimeMilliseconds(unixMs)
            .ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
