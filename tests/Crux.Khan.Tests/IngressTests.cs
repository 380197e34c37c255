using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Khan.Tests;

/// <summary><c>route</c> and <c>ingress</c>.</summary>
public sealed class IngressTests
{
    private const string List = """
        let edge = label(edge)
        ingress on edge and cores >= 2 {
          port http = 8080
          acme "https://acme.example/directory"
          email "ops@shop.example"
          proxy "10.0.0.0/24"
          proxy "fd00::1"
          timeout 30s
        }
        run shop1 {
          port http
          route "Shop.Example." to http
          route "https://shop.example/api/" to http
          route "HTTP://*.bücher.example"
        }

        """;

    [Theory]
    [InlineData("rfc2136", true)]
    [InlineData("acme-dns", true)]
    [InlineData("exec", false)]
    [InlineData("Route 53", false)]
    [InlineData("", false)]
    public void A_DNS_provider_is_a_code_of_lego_that_runs_no_program(string code, bool isRead)
    {
        string? read = null;
        var problem = Record.Exception(() =>
            read = KhanList.Read($"ingress on all {{\n  dns \"{code}\"\n}}\n").Ingress!.Dns
        );

        Assert.Equal((isRead ? code : null, isRead), (read, problem is null));
    }

    [Fact]
    public void All_forms_are_read_and_host_names_get_one_spelling()
    {
        var list = KhanList.Read(List);

        Assert.Equal(
            [
                new("shop.example", "", false, "http"),
                new("shop.example", "/api", false, "http"),
                new RouteLine("*.xn--bcher-kva.example", "", true, ""),
            ],
            list.Services[0].Program.Routes
        );
        Assert.True(
            list.Ingress
                is { HttpPort: 8080, HttpsPort: 443, Proxies: ["10.0.0.0/24", "fd00::1/128"], Timeout.Seconds: 30 }
        );
        var node = new PlanNode(
            default,
            "n1",
            "",
            0,
            0,
            new Dictionary<string, string> { ["edge"] = "", ["cores"] = "2" }
        )
        {
            IsDraining = true,
        };
        Assert.True(list.Ingress.Includes(node));
        Assert.False(
            list.Ingress.Includes(node with { Attributes = new Dictionary<string, string> { ["cores"] = "2" } })
        );
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("Shop.Example.", "shop.example:8443", "no port")]
    [InlineData("Shop.Example.", "shop..example", "host name")]
    [InlineData("Shop.Example.", "a.*.example", "host name")]
    [InlineData("Shop.Example.", "/api", "host name")]
    [InlineData("/api/", "/api/*", "can't be used")]
    [InlineData("/api/", "/a/../b", "can't be used")]
    [InlineData("/api/", "/", "already has a route")]
    [InlineData("/api/\" to http", "/api\" to htp", "declares no port")]
    [InlineData("run shop1", "once shop1", "A job has no route")]
    [InlineData("ingress on", "ingress", "Expected 'on'")]
    [InlineData("label(edge)", "nodes(shop1)", "can't depend on a service")]
    [InlineData("8080", "443", "Both ports")]
    [InlineData("https://acme", "http://acme", "https URL")]
    [InlineData("ops@", "--ops@", "email address")]
    [InlineData("10.0.0.0/24", "10.1", "address or a range")]
    [InlineData("run shop1", "ingress on all\nrun shop1", "already has an 'ingress'")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );

    [Fact]
    public void A_horde_has_routes_and_no_ingress() =>
        Assert.Contains(
            "horde's list",
            Assert.Single(KhanList.Read(List, "shop").Errors).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_damaged_list_never_throws_and_what_is_accepted_has_plain_host_names()
    {
        var random = new Random(105);
        const string Characters = "*./:%{}\"\n -_ßé\u202e0aZ";
        for (var round = 0; round < 5_000; round++)
        {
            var text = List;
            for (var edits = random.Next(1, 4); edits > 0; edits--)
            {
                var at = random.Next(text.Length - 1);
                text = text.Remove(at, random.Next(2)).Insert(at, $"{Characters[random.Next(Characters.Length)]}");
            }
            foreach (var route in KhanList.Read(text).Services.SelectMany(service => service.Program.Routes))
            {
                Assert.Matches(@"^(\*\.)?[a-z0-9_.-]+$", route.Host);
                Assert.True(HostNames.TryNormalize(route.Host, out var again) && again == route.Host);
            }
        }
    }
}
