using System.Net;
using Crux.Gateway;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Tests;

/// <summary>The gateway's decisions about one request.</summary>
public sealed class ServingTests
{
    private static readonly RouteTable<string> Table = new(
        new[]
        {
            "shop.example",
            "shop.example/api",
            "shop.example/api/v2",
            "*.shop.example",
            "eu.shop.example/admin",
        }.Select(route => (route.Split('/')[0], route[route.Split('/')[0].Length..], route))
    );

    [Theory]
    [InlineData("SHOP.example.:8443", "/", "shop.example")]
    [InlineData("shop.example", "/api", "shop.example/api")]
    [InlineData("shop.example", "/apis", "shop.example")]
    [InlineData("shop.example", "/API", "shop.example")]
    [InlineData("shop.example", "/api/v2/x", "shop.example/api/v2")]
    [InlineData("eu.shop.example", "/admin/", "eu.shop.example/admin")]
    [InlineData("eu.shop.example", "/", "*.shop.example")]
    [InlineData("a.b.shop.example", "/", null)]
    [InlineData("[::1]:80", "/", null)]
    [InlineData("", "", null)]
    public void The_exact_host_and_the_longest_prefix_win(string host, string path, string? route) =>
        Assert.Equal(route, Table.Find(RouteTable<string>.NameOf(host), path));

    [Theory]
    [InlineData("192.0.2.9", "1.1.1.1", "192.0.2.9", false)]
    [InlineData("10.0.0.1", "1.1.1.1, 192.0.2.9:4000, 10.0.0.2", "192.0.2.9", true)]
    [InlineData("10.0.0.1", "1.1.1.1, <script>", "10.0.0.1", true)]
    [InlineData("10.0.0.1", "", "10.0.0.1", true)]
    public void Only_a_listed_proxy_is_believed_and_only_about_its_own_client(
        string peer,
        string said,
        string client,
        bool isSecure
    )
    {
        var headers = new HeaderDictionary
        {
            ["x-forwarded-for"] = said,
            ["X-Forwarded-Proto"] = "https",
            ["X_Real_IP"] = "1",
            ["Proxy"] = "x",
        };

        Assert.Equal(
            (client, isSecure),
            new ForwardedHeaders(["10.0.0.0/24"]).Rewrite(headers, IPAddress.Parse(peer), peer, isTls: false)
        );
        Assert.Equal(client, headers["X-Forwarded-For"]);
        Assert.DoesNotContain(headers.Keys, name => name is "X_Real_IP" or "Proxy");
    }

    [Fact]
    public void A_flood_of_handshakes_limits_only_its_own_address()
    {
        var limits = new ClientLimits();

        Assert.Equal(ClientLimits.HandshakeBurst, Flood("2001:db8::1", nowMs: 0));
        Assert.Equal(0, Flood("2001:db8::2", nowMs: 0));
        Assert.Equal(ClientLimits.HandshakesPerSecond, Flood("2001:db8::1", nowMs: 1_000));
        Assert.Equal(ClientLimits.HandshakeBurst, Flood("192.0.2.1", nowMs: 1_000));

        int Flood(string address, long nowMs) =>
            Enumerable
                .Range(0, 1_000)
                .Count(_ =>
                {
                    var isAdmitted = limits.TryEnter(IPAddress.Parse(address), isTls: true, nowMs);
                    if (isAdmitted)
                        limits.Leave(IPAddress.Parse(address));
                    return isAdmitted;
                });
    }

    [Fact]
    public void A_canary_gets_its_share_and_a_busy_or_failed_instance_is_spared()
    {
        Backend near = Create(new()),
            far = Create(new() { Tier = 1 }),
            canary = Create(new() { Tier = 2, Share = 0.25 }),
            gone = Create(new());
        var (choice, random) = (new BackendChoice([near, far, canary], [gone], isComplete: false), new Random(105));

        var picks = Enumerable.Range(0, 4_000).CountBy(_ => choice.Pick(null, 0, random)!).ToDictionary();
        Assert.InRange(picks[canary], 900, 1_100);
        Assert.Equal(4_000, picks[canary] + picks[near]);

        near.Enter();
        Assert.Same(far, choice.Pick([], 0, random));
        far.Avoid(0);
        Assert.Same(near, choice.Pick([], 0, random));
        Assert.Same(gone, choice.Pick([near, canary], 0, random));
        Assert.Null(choice.Pick([near, far, canary, gone], 0, random));
        near.Leave();

        static Backend Create(RouteEntry entry) => new(entry, new("web1", ""), (_, _) => throw new IOException());
    }

    [Fact]
    public async Task The_access_log_gives_back_what_clients_sent_as_text_and_in_order()
    {
        var folder = new GatewayFolder(Directory.CreateTempSubdirectory("crux").FullName);
        var (log, random) = (new AccessLog(folder), new Random(105));
        var paths = Enumerable
            .Range(0, 1_500)
            .Select(_ => random.GetString("/\"\\\n\u001bé{}", random.Next(400)))
            .ToList();
        paths.ForEach(path => log.Add(new("192.0.2.1", "GET", "shop.example", path, 200, 1, "team--web1", "")));
        using (var end = new CancellationTokenSource())
        {
            var running = log.RunAsync(end.Token);
            await end.CancelAsync();
            await running;
        }
        await File.AppendAllTextAsync(
            AccessLog.FilesIn(folder)[0],
            "{\"unixMs\":1",
            TestContext.Current.CancellationToken
        );

        var later = DateTimeOffset.UtcNow.AddMinutes(1).ToUnixTimeMilliseconds();
        var reply = Operations.AccessLogReader.Read(folder, "n1", new() { Tail = 2_000, Horde = "team" }, later);
        Assert.Equal(paths, reply.Entries.Select(entry => entry.Path));
        Assert.Empty(
            Operations
                .AccessLogReader.Read(folder, "n1", new() { Tail = 10, After = { reply.Positions } }, later)
                .Entries
        );
        Assert.Empty(
            Operations.AccessLogReader.Read(folder, "n1", new() { Tail = 10, Horde = "other" }, later).Entries
        );
        Directory.Delete(folder.Root, recursive: true);
    }
}
