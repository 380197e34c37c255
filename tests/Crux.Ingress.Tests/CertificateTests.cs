using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Contracts.Info;
using Crux.Ingress.Certificates;
using Crux.Ingress.Operations;
using Crux.Ingress.Tables;
using Google.Protobuf;

namespace Crux.Ingress.Tests;

/// <summary>When certificates are ordered, which one is shown, and what an operator is told.</summary>
public sealed class CertificateTests
{
    private const long Minute = 60_000,
        Hour = 60 * Minute,
        Day = 24 * Hour;

    private static readonly DateTimeOffset Start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("shop.example", "", false)]
    [InlineData("www.example.com", "", false)]
    [InlineData("shop.example", "https://acme.example/", true)]
    [InlineData("shop.internal", "https://acme.example/", false)]
    [InlineData("*.shop.example", "https://acme.example/", false)]
    [InlineData("192.0.2.1", "https://acme.example/", false)]
    [InlineData("shop", "https://acme.example/", false)]
    [InlineData("shop.notexample", "", true)]
    public void Only_a_name_that_an_authority_can_check_is_ordered(string host, string acme, bool isOrdered) =>
        Assert.Equal(
            isOrdered,
            new CertificateNeeds(new() { Settings = new() { Acme = acme } }, new()).IsDue(host, Start)
        );

    [Fact]
    public void Whatever_fails_and_however_often_an_operator_asks_the_limits_of_the_authority_hold()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var (random, record) = (new Random(seed), OrderRules.For(null, "d"));
            List<long> attempts = [],
                issued = [];
            for (var now = Day; now < 15 * Day; now += Minute)
            {
                if (random.Next(10) == 0)
                    record = new(record) { Failures = 0, Asked = true };
                if (OrderRules.NextTry(record, isOrdering: false, hasArrived: random.Next(2) == 0) > now)
                    continue;
                record = OrderRules.Begin(record, "n1", isAstray: true, now);
                attempts.Add(now);
                // The node may die before it writes the end.
                var outcome = random.Next(30);
                record = outcome < 10 ? record : OrderRules.End(record, outcome == 10 ? null : "refused", now);
                issued.AddRange(outcome == 10 ? [now] : []);
            }
            Assert.NotEmpty(issued);
            Assert.All(attempts.Zip(attempts.Skip(4)), pair => Assert.True(pair.Second - pair.First >= Hour));
            Assert.All(issued.Zip(issued.Skip(4)), pair => Assert.True(pair.Second - pair.First >= 7 * Day));
        }
    }

    [Theory]
    [InlineData(10 * Minute)]
    [InlineData(Day)]
    [InlineData(90 * Day)]
    public void No_certificate_expires_however_short_its_life_even_if_every_other_order_fails(long life)
    {
        var (record, issuedAt) = (OrderRules.For(null, "d"), Day);
        for (var now = Day; now < Day + (40 * life); now += life / 600)
        {
            Assert.True(now < issuedAt + life, $"It expired after {(now - Day) / life} lives.");
            if (now < issuedAt + (2 * life / 3) || OrderRules.NextTry(record, false, renewalLife: life) > now)
                continue;
            var problem = record.Failures == 0 ? "refused" : null;
            record = OrderRules.End(OrderRules.Begin(record, "n1", isAstray: false, now), problem, now);
            issuedAt = problem is null ? now : issuedAt;
        }
    }

    [Fact]
    public void A_DNS_provider_allows_wildcards_and_ends_the_pause_after_a_failed_HTTP_challenge()
    {
        var failed = new OrderRecord
        {
            Directory = "d",
            Failures = 8,
            TriedUnixMs = Day,
        };
        var needs = new CertificateNeeds(
            new()
            {
                Settings = new() { Acme = "d", Dns = "rfc2136" },
            },
            new()
        );

        Assert.True(needs.IsDue("*.shop.example", Start));
        Assert.Equal(Day + (12 * Hour), OrderRules.NextTry(OrderRules.For(failed, "d"), isOrdering: false));
        Assert.Equal(0, OrderRules.NextTry(OrderRules.For(failed, "d", "rfc2136"), isOrdering: false));
    }

    [Fact]
    public void A_certificate_for_the_name_itself_and_then_the_one_put_last_is_shown_however_long_the_others_last()
    {
        var wildcard = Given("*.shop.example", days: 300, putUnixMs: 3);
        var earlier = Given("a.shop.example", days: 200, putUnixMs: 1);
        var later = Given("a.shop.example", days: 10, putUnixMs: 2);

        Assert.Same(earlier, new CertificateChoice([wildcard, earlier]).Find("a.shop.example", Start));
        Assert.Same(later, new CertificateChoice([wildcard, earlier, later]).Find("a.shop.example", Start));
        Assert.Same(wildcard, new CertificateChoice([wildcard, later]).Find("a.shop.example", Start.AddDays(11)));

        static TableCertificate Given(string name, int days, long putUnixMs) =>
            new()
            {
                Key = IngressKeys.Given + name,
                Stored = new(Stored(name, days)) { PutUnixMs = putUnixMs },
            };
    }

    [Fact]
    public void Failures_back_off_to_twelve_hours_and_an_interrupted_order_is_taken_over_at_once()
    {
        var record = OrderRules.Begin(OrderRules.For(null, "d"), "n1", isAstray: false, Day);
        Assert.Equal(
            (Day + OrderRules.OrderMs, 0),
            (OrderRules.NextTry(record, isOrdering: true), OrderRules.NextTry(record, isOrdering: false))
        );

        var pauses = new List<long>();
        for (
            var now = Day;
            pauses.Count < 9;
            record = OrderRules.Begin(record, "n1", isAstray: false, now += pauses[^1])
        )
            pauses.Add(OrderRules.NextTry(record = OrderRules.End(record, "refused", now), isOrdering: false) - now);
        Assert.Equal([1, 5, 20, 60, 120, 240, 480, 720, 720], pauses.Select(pause => pause / Minute));
    }

    [Fact]
    public void Names_that_lead_elsewhere_leave_orders_for_the_others()
    {
        var all = Enumerable
            .Range(0, 50)
            .ToDictionary(n => $"h{n}.shop.example", _ => OrderRules.Begin(new(), "n1", isAstray: true, Day));

        Assert.NotNull(OrderRules.FindBar(all, "a.shop.example", isNew: true, isAstray: true, Day));
        Assert.Null(OrderRules.FindBar(all, "a.shop.example", isNew: true, isAstray: false, Day));
        var issued = all.ToDictionary(it => it.Key, it => OrderRules.End(it.Value, problem: null, Day));
        Assert.Contains(
            "this week",
            OrderRules.FindBar(issued, "a.shop.example", isNew: true, isAstray: false, 2 * Day)
        );
        Assert.Null(OrderRules.FindBar(issued, "h1.shop.example", isNew: false, isAstray: false, 2 * Day));
    }

    [Theory]
    [InlineData(59, "", false, null)]
    [InlineData(61, "", true, null)]
    [InlineData(61, "It was refused.", true, "expires on 2027-04-01")]
    [InlineData(64, "", true, "expires on 2027-04-01")]
    [InlineData(91, "It was refused.", true, "expired on 2027-04-01")]
    public void A_certificate_is_renewed_after_two_thirds_of_its_life_and_stays_in_use_until_then(
        int day,
        string problem,
        bool isDue,
        string? warning
    )
    {
        const string Host = "shop.example",
            Directory = "https://acme.example/";
        var stored = Stored(Host, days: 90, Directory);
        var order = new OrderRecord
        {
            Version = 1,
            Directory = Directory,
            Problem = problem,
        };
        var records = IngressRecords.Of([
            Entry(IngressKeys.Ordered + Host, stored),
            Entry(IngressKeys.Orders + Host, order),
        ]);
        var table = new IngressTable
        {
            Settings = new() { Acme = Directory },
            Certificates = { new TableCertificate { Stored = stored } },
        };
        var states = new CertificateStates(table, records, _ => false, Start.AddDays(day));

        Assert.Equal((isDue, stored.NotAfterUnixMs), (states.Of(Host).Ordering, states.Of(Host).NotAfterUnixMs));
        Assert.Equal(warning is null, states.FindTrouble(Host) is null);
        Assert.Contains(warning ?? "", states.FindTrouble(Host)?.Text ?? "");
    }

    [Fact]
    public void An_operators_certificate_counts_until_it_expires()
    {
        TableCertificate given = new()
        {
            Key = IngressKeys.Given + "*.shop.example",
            Stored = Stored("*.shop.example", days: 10),
        };
        TableCertificate ordered = new()
        {
            Key = IngressKeys.Ordered + "a.shop.example",
            Stored = Stored("a.shop.example", days: 90, "d"),
        };
        var choice = new CertificateChoice([given, ordered]);
        var needs = new CertificateNeeds(
            new() { Settings = new() { Acme = "d" } },
            IngressRecords.Of([Entry(given.Key, given.Stored)])
        );

        Assert.Equal(
            (given, ordered),
            (choice.Find("a.shop.example", Start.AddDays(9)), choice.Find("a.shop.example", Start.AddDays(11)))
        );
        Assert.Null(choice.Find("shop.example", Start));
        Assert.Equal(
            (false, true),
            (needs.IsDue("b.shop.example", Start.AddDays(9)), needs.IsDue("b.shop.example", Start.AddDays(11)))
        );
    }

    [Fact]
    public void A_chain_is_read_in_any_order_and_spelling_and_a_damaged_one_is_explained()
    {
        var (root, rootKey) = FlockAuthority.Create("mill", Start);
        using var leaf = FlockAuthority.Issue(new() { Stored = root, PrivateKey = rootKey }, "*.shop.example", Start);
        var key = leaf.GetECDsaPrivateKey()!.ExportECPrivateKeyPem();
        var text = $"Bag Attributes\n{root.Chain}\n{key}\n\n{leaf.ExportCertificatePem()}".ReplaceLineEndings("\r\n");

        var (stored, read) = PemCertificate.Read(text, text, Start);
        Assert.Equal(["*.shop.example"], stored.Names);
        Assert.Equal($"{leaf.ExportCertificatePem()}\n{root.Chain}", stored.Chain);
        Assert.True(PemCertificate.Fits(stored.Chain, read));
        Assert.Contains(
            "expired on",
            Assert.Throws<FormatException>(() => PemCertificate.Read(text, key, Start.AddYears(1))).Message
        );
        Assert.Contains(
            "no host name",
            Assert.Throws<FormatException>(() => PemCertificate.Read(text, rootKey, Start)).Message
        );

        var random = new Random(105);
        for (var round = 0; round < 500; round++)
        {
            var at = random.Next(text.Length - 1);
            var damaged = text.Remove(at, 1).Insert(at, random.GetString("Az09-\n ", random.Next(2)));
            var problem = Record.Exception(() => PemCertificate.Read(damaged, damaged, Start));
            Assert.True(problem is null or FormatException, $"{problem}\n{damaged}");
        }
    }

    [Theory]
    [InlineData(2048, 1, "1.3.6.1.5.5.7.3.1", "valid only from")]
    [InlineData(1024, 0, "1.3.6.1.5.5.7.3.1", "too short")]
    [InlineData(2048, 0, "1.3.6.1.5.5.7.3.2", "not for servers")]
    public void A_certificate_that_clients_would_refuse_is_not_taken(int bits, int days, string use, string reason)
    {
        using var key = RSA.Create(bits);
        var request = new CertificateRequest("CN=shop", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(use)], critical: false));
        using var leaf = request.CreateSelfSigned(Start.AddDays(days), Start.AddDays(90));

        var problem = Assert.Throws<FormatException>(() =>
            PemCertificate.Read(leaf.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem(), Start)
        );
        Assert.Contains(reason, problem.Message);
    }

    [Fact]
    public void The_reason_of_a_failed_order_is_the_authoritys() =>
        Assert.Equal(
            "connection: Get \"http://shop.example/\": refused",
            Lego.FindReason(
                """
                2027/01/01 10:00:00 [INFO] [shop.example] acme: Trying to solve HTTP-01
                2027/01/01 10:00:01 Could not obtain certificates:
                [shop.example] acme: error: 400 :: urn:ietf:params:acme:error:connection :: Get "http://shop.example/": refused
                """
            )
        );

    private static InfoEntry Entry(string key, IMessage record) => new(key, record.ToByteArray(), 1);

    private static StoredCertificate Stored(string name, int days, string directory = "") =>
        new()
        {
            Version = 1,
            Names = { name },
            Directory = directory,
            NotBeforeUnixMs = Start.ToUnixTimeMilliseconds(),
            NotAfterUnixMs = Start.AddDays(days).ToUnixTimeMilliseconds(),
        };
}
