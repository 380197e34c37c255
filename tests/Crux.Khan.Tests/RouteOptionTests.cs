namespace Crux.Khan.Tests;

/// <summary>The block of a route, <c>redirect</c> and <c>route tcp</c>.</summary>
public sealed class RouteOptionTests
{
    private const string List = """
        ingress on all {
          proxy "10.0.0.0/24" protocol
        }
        run shop1 {
          port http
          port mqtt
          route "shop.example" to http {
            header "X-Frame-Options" = "DENY"
            header request "Authorization" = ""
            limit 30 per minute burst 5
            sticky
            compress
            max-body 10MiB
          }
          route "www.shop.example" redirect "shop.example"
          route "shop.example/admin" to http {
            strip
            allow "10.0.0.0/8", "::1"
            password "${secret.admins}"
            ask login1 "/verify?a=b" to web copy "Remote-User"
          }
          route tcp 1883 to mqtt { proxy protocol v1 }
          memory 64MiB
        }

        """;

    [Theory]
    [InlineData("", "")]
    [InlineData("http {", "http\n{")]
    [InlineData("\", \"::1", "\"\n ALLOW \"::1")]
    public void All_forms_are_read(string usual, string other)
    {
        var list = KhanList.Read(usual.Length > 0 ? List.Replace(usual, other, StringComparison.Ordinal) : List);

        Assert.Empty(list.Errors);
        var routes = list.Services[0].Program.Routes;
        Assert.True(
            routes[0].Options
                is { Limit: (0.5, 5), StickyCookie: "crux-instance", Compresses: true, MaxBodyBytes: 10 << 20 }
        );
        Assert.Equal([("X-Frame-Options", "DENY", false), ("Authorization", "", true)], routes[0].Options.Headers);
        Assert.Equal("https://shop.example", routes[1].Options.Redirect);
        Assert.True(
            routes[2].Options is { Strips: true, Allowed: ["10.0.0.0/8", "::1/128"], PasswordSecret: "admins" }
        );
        Assert.True(
            routes[2].Options.Ask is { Service: "login1", Target: "/verify?a=b", Port: "web", Copied: ["Remote-User"] }
        );
        Assert.True(routes[3] is { TcpPort: 1883, Port: "mqtt", Text: "tcp 1883", Options.ProxyVersion: 1 });
        Assert.True(list.Ingress is { Proxies: [], ProtocolProxies: ["10.0.0.0/24"] });
    }

    [Fact]
    public void A_routes_block_is_indented() =>
        Assert.Equal(List, KhanFormatter.Format(List.Replace("  ", "", StringComparison.Ordinal)));

    [Theory]
    [InlineData("allow ", "alow ", "an option of a route")]
    [InlineData("10.0.0.0/8", "10.1", "address or a range")]
    [InlineData("${secret.admins}", "ann:x", "takes one secret")]
    [InlineData("DENY", "a\\r\\nSet-Cookie: b", "value of a header")]
    [InlineData("X-Frame-Options", "Content-Length", "sets Content-Length itself")]
    [InlineData("sticky", "strip", "no path to strip")]
    [InlineData("sticky", "compress", "already has 'compress'")]
    [InlineData("per minute", "per fortnight", "'second', 'minute'")]
    [InlineData("redirect \"shop", "redirect \"www.shop", "redirect to itself")]
    [InlineData("redirect \"shop", "redirect \"*.shop", "no place to redirect")]
    [InlineData("proxy protocol v1", "password \"${secret.a}\"", "an option of a TCP route")]
    [InlineData("1883 to mqtt", "1883", "'to' and the name")]
    [InlineData("tcp 1883", "tcp 23123", "Crux itself")]
    [InlineData("\"shop.example/admin", "\"shop..example", "host name")]
    public void A_mistake_gives_one_error(string right, string wrong, string message) =>
        Assert.Contains(
            message,
            Assert.Single(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_horde_opens_no_port_of_the_ingress() =>
        Assert.Contains(
            "can't open a port",
            KhanList.Read("run a1 {\n port p\n route tcp 25 to p\n}", "team").Errors[0].Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_damaged_list_never_throws_and_one_that_is_accepted_has_kept_its_guards()
    {
        var random = new Random(121);
        const string Characters = "{}\"\n ,=$/0aß";
        for (var round = 0; round < 3_000; round++)
        {
            var at = random.Next(List.Length - 1);
            var text = List.Remove(at, random.Next(2)).Insert(at, $"{Characters[random.Next(Characters.Length)]}");
            if (KhanList.Read(text) is { Errors.Count: 0 } list)
                Assert.True(
                    list.Services[0].Program.Routes[2].Options
                        is { Allowed.Count: 2, PasswordSecret.Length: > 0, Ask: not null },
                    text
                );
        }
    }
}
