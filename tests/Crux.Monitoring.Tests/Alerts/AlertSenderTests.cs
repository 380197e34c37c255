using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Monitoring.Alerts;
using Crux.Monitoring.Alerts.Rules;
using Crux.Monitoring.Alerts.Sending;
using Crux.System.Tests.Lab;

namespace Crux.Monitoring.Tests.Alerts;

/// <summary>What each type of receiver gets. All of them run on loopback.</summary>
public sealed class AlertSenderTests : IDisposable
{
    private const string Hostile = "db1 said: <!channel> @everyone <https://x.example|click> ``` *é😀* &";

    private readonly WebhookServer _server = new();
    private readonly LabDirectory _directory = new();
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });
    private Process? _program;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private JsonNode Body => JsonNode.Parse(Assert.Single(_server.Requests).Body)!;

    [Fact]
    public async Task A_webhook_gets_the_alerts_as_data_and_the_login_as_a_header()
    {
        var url = _server.Url.Replace("://", "://me:p%40ss@", StringComparison.Ordinal);
        Assert.Null((await SendAsync(ReceiverType.Webhook, url)).Failure);

        Assert.Equal(("firing", "[prod] db1 said"), ($"{Body["status"]}", $"{Body["title"]}"));
        Assert.Equal((Hostile, "critical"), ($"{Body["firing"]![0]!["text"]}", $"{Body["firing"]![0]!["severity"]}"));
        Assert.Equal(
            $"Basic {Convert.ToBase64String("me:p@ss"u8)}",
            _server.Requests.Single().Head.Headers["Authorization"]
        );
    }

    [Fact]
    public async Task Slack_gets_no_markup_and_no_mention()
    {
        await SendAsync(ReceiverType.Slack, _server.Url);

        Assert.DoesNotMatch(@"[<>]|@\w", $"{Body["text"]}");
        Assert.Contains("&lt;!channel&gt;", $"{Body["text"]}");
        Assert.False((bool)Body["mrkdwn"]!);
    }

    [Fact]
    public async Task Discord_gets_one_code_block_within_its_limit_and_may_mention_nobody()
    {
        await SendAsync(ReceiverType.Discord, _server.Url, count: 800);

        Assert.Matches("^```\n[^`]+\n```$", $"{Body["content"]}");
        Assert.InRange($"{Body["content"]}".Length, 500, 2_000);
        Assert.Empty(Body["allowed_mentions"]!["parse"]!.AsArray());
    }

    [Theory]
    [InlineData(429, "64.5", 64.5)]
    [InlineData(503, "7", 7)]
    [InlineData(302, "soon", 0)]
    public async Task A_refusal_tells_the_status_and_the_pause_and_nothing_of_the_URL(
        int status,
        string pause,
        double seconds
    )
    {
        _server.Answer = answer =>
        {
            answer.StatusCode = status;
            answer.Headers["Retry-After"] = pause;
            answer.Headers["Location"] = _server.Url;
            answer.OutputStream.Write("no such token: s3cret"u8);
        };
        var delivery = await SendAsync(ReceiverType.Webhook, $"{_server.Url}s3cret");

        Assert.Equal(seconds, delivery.RetryAfter.TotalSeconds);
        Assert.Matches($"^It answered {status}[^0-9]*$", delivery.Failure);
        Assert.Single(_server.Requests);
    }

    [Theory]
    [InlineData(ReceiverType.Webhook, "http://127.0.0.1:PORT/s3cret")]
    [InlineData(ReceiverType.Mail, "smtp://127.0.0.1:PORT?to=ops@example.com")]
    public async Task A_receiver_that_is_away_is_called_so(ReceiverType type, string url) =>
        Assert.Equal(
            "It can't be reached.",
            (
                await SendAsync(type, url.Replace("PORT", $"{WebhookServer.FreePort()}", StringComparison.Ordinal))
            ).Failure
        );

    [Theory]
    [InlineData("https://hooks.slack.com/services/T/B/X", ReceiverType.Slack, true)]
    [InlineData("https://discord.com/api/webhooks/1/x", ReceiverType.Discord, true)]
    [InlineData("https://notdiscord.com/x", ReceiverType.Webhook, true)]
    [InlineData("https://ntfy.example/topic", ReceiverType.Ntfy, true)]
    [InlineData("https://ntfy.example", ReceiverType.Ntfy, false)]
    [InlineData("http://10.0.0.9:9093/api/v2/alerts", ReceiverType.Alertmanager, true)]
    [InlineData("smtp://me%40a.example:pw@mail.example:587?to=a+b@a.example,c@a.example", ReceiverType.Mail, true)]
    [InlineData("smtp://me:pw@mail.example?to=a@a.example&tls=off", ReceiverType.Mail, false)]
    [InlineData("smtp://mail.example", ReceiverType.Mail, false)]
    [InlineData("file:///etc/passwd", ReceiverType.Webhook, false)]
    [InlineData("hooks.slack.com/services/T/B/X", ReceiverType.Webhook, false)]
    public void A_URL_shows_its_type_and_is_checked(string url, ReceiverType type, bool isValid) =>
        Assert.Equal((type, isValid), (ReceiverUrls.Guess(url), ReceiverUrls.FindProblem(url, type) is null));

    [Fact]
    public void No_text_makes_the_check_of_a_URL_throw()
    {
        var random = new Random(122);
        string[] parts =
        [
            "smtp://",
            "https://",
            "a.example",
            ":",
            "@",
            "?",
            "to=",
            "a@b",
            "&",
            "%",
            "%0a",
            ",",
            "[",
            "/",
            "é",
            " ",
            "99999",
        ];
        for (var i = 0; i < 5_000; i++)
        {
            var url = parts[i % 2] + string.Concat(random.GetItems(parts, random.Next(8)));
            Assert.DoesNotContain("a.example", ReceiverUrls.FindProblem(url, ReceiverUrls.Guess(url)) ?? "");
        }
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Alertmanager_shows_an_alert_until_it_is_over()
    {
        File.WriteAllText(_directory.In("am.yml"), "{route: {receiver: none}, receivers: [{name: none}]}");
        var port = await StartAsync(
            "prometheus-alertmanager",
            $"--config.file={_directory.In("am.yml")} --storage.path={_directory.In("am")} --cluster.listen-address= --web.listen-address=127.0.0.1:PORT"
        );
        var url = $"http://127.0.0.1:{port}";

        Assert.Null((await SendAsync(ReceiverType.Alertmanager, url)).Failure);
        var shown = Assert.Single(
            JsonNode.Parse(await _client.GetStringAsync($"{url}/api/v2/alerts", Cancel))!.AsArray()
        )!;
        Assert.Equal((Hostile, "db1"), ($"{shown["annotations"]!["summary"]}", $"{shown["labels"]!["crux_service"]}"));

        Assert.Null((await SendAsync(ReceiverType.Alertmanager, $"{url}/api/v2/alerts", isOver: true)).Failure);
        Assert.Equal("[]", (await _client.GetStringAsync($"{url}/api/v2/alerts", Cancel)).Trim());
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Ntfy_shows_a_long_message_as_text_and_its_limit_counts_as_a_failure()
    {
        var ntfy = Environment.GetEnvironmentVariable("CRUX_TEST_NTFY");
        Assert.SkipWhen(ntfy is null, "CRUX_TEST_NTFY names no ntfy.");
        var port = await StartAsync(
            ntfy!,
            "serve --listen-http 127.0.0.1:PORT --visitor-request-limit-burst 2 --visitor-request-limit-replenish 1h"
        );
        var url = $"http://127.0.0.1:{port}/topic";

        Assert.Null((await SendAsync(ReceiverType.Ntfy, url, count: 800)).Failure);
        var shown = JsonNode.Parse(await _client.GetStringAsync($"{url}/json?poll=1", Cancel))!;
        Assert.Equal(("[prod] db1 said (and 799 more)", 5), ($"{shown["title"]}", (int)shown["priority"]!));
        Assert.StartsWith(Hostile, $"{shown["message"]}");
        Assert.StartsWith("It answered 429", (await SendAsync(ReceiverType.Ntfy, url)).Failure);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_mail_server_gets_plain_text_and_nothing_without_the_TLS_that_was_asked_for()
    {
        var port = await StartAsync(
            "aiosmtpd",
            $"-n -l 127.0.0.1:PORT -c aiosmtpd.handlers.Mailbox {_directory.In("mail")}"
        );
        var url = $"smtp://127.0.0.1:{port}?to=ops+crux@example.com,b@example.com";

        Assert.Contains("STARTTLS", (await SendAsync(ReceiverType.Mail, $"{url}&tls=on")).Failure);
        Assert.Null((await SendAsync(ReceiverType.Mail, url)).Failure);
        var mail = File.ReadAllText(Assert.Single(Directory.GetFiles(_directory.In("mail/new")))).Split("\n\n", 2);
        Assert.Contains("X-RcptTo: ops+crux@example.com, b@example.com", mail[0]);
        Assert.Contains("Subject: [prod] db1 said\n", mail[0]);
        Assert.StartsWith(Hostile, Encoding.UTF8.GetString(Convert.FromBase64String(mail[1])));
    }

    [Fact]
    public async Task A_mail_server_that_offers_only_AUTH_PLAIN_gets_the_login()
    {
        const string Server = """
            import sys, threading
            from aiosmtpd import controller, handlers, smtp
            def check(server, session, envelope, mechanism, login):
                return smtp.AuthResult(success=(login.login, login.password) == (b'ops', b'p@ss'), handled=False)
            controller.Controller(handlers.Sink(), '127.0.0.1', int(sys.argv[1]), authenticator=check, auth_required=True,
                                  auth_require_tls=False, auth_exclude_mechanism=['LOGIN']).start()
            threading.Event().wait()
            """;
        await File.WriteAllTextAsync(_directory.In("server.py"), Server, Cancel);
        var port = await StartAsync("/usr/bin/python3", $"{_directory.In("server.py")} PORT");
        async Task<string?> TryAsync(string login) =>
            (await SendAsync(ReceiverType.Mail, $"smtp://{login}127.0.0.1:{port}?to=ops@example.com")).Failure;

        Assert.Null(await TryAsync("ops:p%40ss@"));
        Assert.Contains("refused the login", await TryAsync("ops:wrong@"));
        Assert.Contains("refused the login", await TryAsync(""));
    }

    public void Dispose()
    {
        _program?.Kill();
        _program?.WaitForExit();
        _program?.Dispose();
        _client.Dispose();
        _server.Dispose();
        _directory.Dispose();
    }

    private static Task<Delivery> SendAsync(ReceiverType type, string url, int count = 1, bool isOver = false)
    {
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        List<Alert> alerts =
        [
            .. Enumerable
                .Range(0, count)
                .Select(it => new Alert
                {
                    SinceUnixMs = nowMs - 60_000,
                    EndedUnixMs = isOver ? nowMs - 1_000 : 0,
                    Problem = new()
                    {
                        Key = $"{it}",
                        Kind = "service-short",
                        Service = "db1",
                        Text = Hostile + new string('語', 60 * it),
                        Critical = true,
                    },
                }),
        ];
        var receiver = new Receiver { Name = "phone", Type = type };
        var message = isOver ? new AlertMessage(receiver, [], alerts, []) : new(receiver, alerts, [], alerts);
        return new AlertSender("prod", TimeProvider.System).SendAsync(message, url, Cancel);
    }

    private async Task<int> StartAsync(string program, string arguments)
    {
        var port = WebhookServer.FreePort();
        var words = arguments.Replace("PORT", $"{port}", StringComparison.Ordinal).Split(' ');
        _program = Process.Start(
            new ProcessStartInfo(program, words) { RedirectStandardError = true, RedirectStandardOutput = true }
        );
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), FindWaitAsync, Cancel);
        return port;

        async Task<string?> FindWaitAsync()
        {
            using var probe = new TcpClient();
            var connecting = probe.ConnectAsync("127.0.0.1", port, Cancel).AsTask();
            await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return connecting.IsCompletedSuccessfully ? null : $"{program} does not listen";
        }
    }
}
