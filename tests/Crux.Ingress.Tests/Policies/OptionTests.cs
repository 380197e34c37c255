using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;

namespace Crux.Ingress.Tests.Policies;

/// <summary>What each option of a route does to real requests.</summary>
public sealed class OptionTests(OptionSite site) : IClassFixture<OptionSite>
{
    [Theory]
    [InlineData("www.shop", "/a%2Fb?c=d", "Location: https://shop/a%2Fb?c=d\r")]
    [InlineData("www.shop", "//evil.example", "Location: https://shop//evil.example\r")]
    [InlineData("shop", "/old/x?y", "Location: https://shop:8443/new/x?y\r")]
    [InlineData("shop", "/gone?y", "Location: http://other/?y\r")]
    [InlineData("shop", "/api/a%2Fb?c=/api", "got /a%2Fb?c=/api\n")]
    [InlineData("shop", "/%61pi?c=/d", "got /?c=/d\n")]
    [InlineData("shop", "/api/", "X-Forwarded-Prefix=/api\n")]
    public async Task The_rest_of_a_path_passes_as_it_is_written(string host, string target, string expected) =>
        Assert.Contains(expected, await site.GetAsync(host, target));

    [Theory]
    [InlineData("/admin")]
    [InlineData("/%61dmin/x")]
    [InlineData("/x/../admin")]
    [InlineData("/admin/open/../x")]
    [InlineData("/admin/open/%252e%252e/x")]
    [InlineData("/ADMIN/x")]
    [InlineData("/adm%C4%B1n")]
    [InlineData("/%2561dmin")]
    [InlineData("/admin.json")]
    [InlineData("/admin./x")]
    [InlineData("/admin%20/x")]
    [InlineData("/admin%3Fx")]
    [InlineData("/Admin;a/x")]
    [InlineData("/api/admin")]
    [InlineData("/api//Admin/x")]
    [InlineData("http://shop/admin")]
    public async Task A_guard_holds_however_its_path_is_spelled(string target)
    {
        var host = target[0] == '/' ? "SHOP.:80" : "shop";

        Assert.StartsWith("HTTP/1.1 403", await site.GetAsync(host, target));
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync(host, target, from: "127.0.7.7"));
    }

    [Theory]
    [InlineData("/admin2")]
    [InlineData("/%41dministration/x")]
    public async Task The_guard_of_a_prefix_covers_longer_names(string target)
    {
        Assert.StartsWith("HTTP/1.1 403", await site.GetAsync("wide", target));
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync("wide", target, from: "127.0.7.7"));
    }

    [Theory]
    [InlineData("GET", "soon", 302)]
    [InlineData("DELETE", "soon", 307)]
    [InlineData("GET", "www.shop", 308)]
    public async Task Only_a_redirect_that_is_not_temporary_may_be_remembered(string method, string host, int status) =>
        Assert.StartsWith(
            $"HTTP/1.1 {status}",
            await site.ExchangeAsync(OptionSite.HttpPort, $"{method} / HTTP/1.0|Host: {host}||", "127.0.0.1")
        );

    [Theory]
    [InlineData("wide", "/admi")]
    [InlineData("wide", "/admin-help/a")]
    [InlineData("shop", "/administration")]
    [InlineData("shop", "/admin/open/a.css")]
    [InlineData("shop", "/x/admin?/admin")]
    [InlineData("locked", "/robots.txt")]
    public async Task A_guard_leaves_other_paths_open(string host, string target) =>
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync(host, target));

    [Theory]
    [InlineData("127.0.0.1", "", "X-Forwarded-For: 192.0.2.1|", "HTTP/1.1 403")]
    [InlineData("127.0.0.1", "PROXY TCP4 192.0.2.1 10.0.0.1 1 80|", "", "HTTP/1.1 400")]
    [InlineData(OptionSite.HttpBalancer, "", "X-Forwarded-For: 192.0.2.1|", "HTTP/1.1 200")]
    [InlineData(OptionSite.HttpBalancer, "", "X-Forwarded-For: 192.0.2.1, 10.0.0.1|", "HTTP/1.1 403")]
    [InlineData(OptionSite.Balancer, "PROXY TCP4 192.0.2.1 10.0.0.1 1 80|", "", "HTTP/1.1 200")]
    [InlineData(
        OptionSite.Balancer,
        "PROXY TCP4 10.0.0.2 10.0.0.1 1 80|",
        "X-Forwarded-For: 192.0.2.1|",
        "HTTP/1.1 403"
    )]
    [InlineData(OptionSite.Balancer, "", "", "")]
    public async Task Only_a_listed_balancer_names_the_client(string from, string first, string headers, string status)
    {
        var answer = await site.ExchangeAsync(
            OptionSite.HttpPort,
            $"{first}GET /admin HTTP/1.0|Host: shop|{headers}|",
            from
        );

        Assert.Equal(status, answer[..Math.Min(answer.Length, "HTTP/1.1 200".Length)]);
    }

    [Theory]
    [InlineData("bcrypt")]
    [InlineData("md5")]
    [InlineData("sha1")]
    [InlineData("sha256")]
    [InlineData("sha512")]
    public async Task Each_hash_of_htpasswd_admits_only_its_password(string user)
    {
        Assert.Contains($"X-Forwarded-User={user}\n", await site.GetAsync("locked", "/", Basic($"{user}:sesame")));
        Assert.StartsWith("HTTP/1.1 401", await site.GetAsync("locked", "/", Basic($"{user}:sesam")));
        Assert.StartsWith("HTTP/1.1 401", await site.GetAsync("locked", "/", Basic($"{user}:sesame\0x")));
    }

    [Fact]
    public async Task Without_a_known_user_or_without_its_secret_a_route_is_closed()
    {
        foreach (
            var header in new[]
            {
                "",
                Basic("nobody:sesame"),
                Basic("clear:sesame"),
                Basic("md5"),
                "Authorization: Basic é!|",
            }
        )
            Assert.Contains("WWW-Authenticate: Basic", await site.GetAsync("locked", "/", header));
        Assert.StartsWith("HTTP/1.1 503", await site.GetAsync("unread", "/", Basic("md5:sesame")));
    }

    [Fact]
    public async Task The_service_that_is_asked_decides_and_nobody_else_names_the_user()
    {
        const string Forged = "Remote-User: root|Remote_Groups: root|X-Original-URL: /root|";

        var admitted = await site.GetAsync("wiki", "/page?q", $"Cookie: session=ann|{Forged}");
        var refused = await site.GetAsync("wiki", "/page", Forged);

        Assert.Contains("Remote-User=ann\n", admitted);
        Assert.Contains("Set-Cookie: session=renewed", admitted);
        Assert.DoesNotContain(
            "root",
            admitted + await site.GetAsync("shop", "/", Forged) + string.Concat(site.Questions)
        );
        Assert.Contains(site.Questions, it =>
            it.Contains("got /verify?x\n") && it.Contains("X-Forwarded-Uri=/page?q\n")
        );
        Assert.Matches("(?s)^HTTP/1.1 302.*Location: https://login/.*log in first$", refused);
        Assert.StartsWith("HTTP/1.1 503", await site.GetAsync("wiki", "/", "Cookie: session=crash|"));
        Assert.StartsWith("HTTP/1.1 503", await site.GetAsync("orphan", "/", "Cookie: session=ann|"));
    }

    [Fact]
    public async Task A_limit_counts_each_client_by_itself()
    {
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync("slow", "/"));
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync("SLOW", "/other"));
        Assert.Matches(@"(?s)^HTTP/1.1 429.*Retry-After: \d+\r", await site.GetAsync("slow", "/"));
        Assert.StartsWith("HTTP/1.1 200", await site.GetAsync("slow", "/", from: "127.0.0.2"));
    }

    [Fact]
    public async Task A_cookie_keeps_a_client_with_its_instance_and_a_stale_one_is_replaced()
    {
        var first = await site.GetAsync("sticky", "/", "Cookie: crux-instance=stale|");
        var cookie = Regex.Match(first, "Set-Cookie: ([^;]*);").Groups[1].Value;

        for (var count = 0; count < 20; count++)
        {
            var next = await site.GetAsync("sticky", "/", $"Cookie: {cookie}|");
            Assert.Contains(Regex.Match(first, @"X-Instance: \d+").Value, next);
            Assert.DoesNotContain("Set-Cookie", next);
        }
    }

    [Fact]
    public async Task Headers_are_set_and_removed_and_large_text_is_compressed()
    {
        var small = await site.GetAsync("tuned", "/", "Accept-Encoding: gzip|X-Tenant: b|X_Tenant: b|");
        var large = (await site.GetAsync("tuned", "/large", "Accept-Encoding: gzip|")).Split("\r\n\r\n", 2);

        Assert.Matches("(?s)X-Frame-Options: DENY.*X-Tenant=a\n", small);
        Assert.DoesNotMatch("X-Instance|Tenant=b|Content-Encoding", small);
        Assert.Contains("ETag: W/\"1\"", large[0]);
        using var packed = new MemoryStream(Encoding.Latin1.GetBytes(large[1]));
        using var reader = new StreamReader(new GZipStream(packed, CompressionMode.Decompress));
        Assert.EndsWith(new string('x', 100_000), await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("text/event-stream", "")]
    [InlineData("text/plain", "")]
    [InlineData("text/plain", "first")]
    public async Task Compression_holds_back_neither_the_head_nor_a_part_of_a_stream(string type, string line)
    {
        using var limit = new CancellationTokenSource(Forwarding.TestSite.Limit);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AutomaticDecompression = DecompressionMethods.All,
        };
        using var client = new HttpClient(handler)
        {
            BaseAddress = site.Address,
            DefaultRequestHeaders = { Host = "tuned" },
        };

        await using var body = await client.GetStreamAsync($"/stream?type={type}&line={line}", limit.Token);
        var start = new byte[line.Length];
        await body.ReadExactlyAsync(start, limit.Token);

        Assert.Equal(line, Encoding.ASCII.GetString(start));
    }

    [Theory]
    [InlineData("Content-Length: 1024||", 1_024, "", "200")]
    [InlineData("Content-Length: 1025||", 1_025, "", "413")]
    [InlineData("Transfer-Encoding: chunked||400|", 1_024, "|0||", "200")]
    [InlineData("Transfer-Encoding: chunked||401|", 1_025, "|0||", "413")]
    [InlineData("Transfer-Encoding: chunked||1000000|", 16 << 20, "|0||", "413")]
    public async Task A_body_beyond_the_maximum_is_refused(string start, int bytes, string end, string status)
    {
        var request = $"POST / HTTP/1.1|Host: tuned|Connection: close|{start}{new string('x', bytes)}{end}";

        Assert.StartsWith($"HTTP/1.1 {status}", await site.ExchangeAsync(OptionSite.HttpPort, request));
    }

    [Fact]
    public async Task A_TCP_route_carries_both_directions_to_their_ends_and_passes_the_real_client_on()
    {
        var data = new Random(121).GetString("abc\0\xff", 50_000);

        Assert.Equal($"hello {data}", await site.ExchangeAsync(28001, data));
        Assert.Equal("", await site.ExchangeAsync(28002, "x"));
        const string Header = "PROXY TCP4 192.0.2.1 10.0.0.1 40000 1883\r\n";
        Assert.Equal($"hello {Header}x", await site.ExchangeAsync(28002, $"{Header}x", OptionSite.Balancer));
        Assert.Equal("", await site.ExchangeAsync(28002, "PROXY UNKNOWN|x", OptionSite.Balancer));
    }

    private static string Basic(string pair) =>
        $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(pair))}|";
}
