using System.Net;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Networks;
using Crux.Picket.Networks;

namespace Crux.Picket.Tests;

/// <summary>The addresses of instances and names, and the name server's answers.</summary>
public sealed class NameTests
{
    private const byte Address = 1,
        Pointer = 12,
        Address6 = 28;

    private static readonly uint Own = Ipv4.Parse("10.208.0.7");

    [Fact]
    public void All_callers_agree_on_a_services_address_and_its_own_names_mean_an_instance_itself()
    {
        var web = Caller("web1_0", ("db1", "db"), ("db1", "postgres"), ("web1", "web"));
        var job = Caller("job1_0", ("web1", "site"), ("mq1", "mq"), ("db1", "store"));

        var ofWeb = NamesOf(web);

        Assert.True(InstanceRange.Names.Contains(ofWeb["db"]));
        Assert.Equal([ofWeb["db"], ofWeb["db"]], [ofWeb["postgres"], NamesOf(job)["store"]]);
        Assert.Equal(Own, ofWeb["web"]);
        Assert.NotEqual(Own, NamesOf(job)["site"]);
        Assert.NotEqual(ofWeb["db"], NamesOf(Caller("shop--web1_0", ("db1", "db")))["db"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_name_keeps_its_address_and_no_two_services_share_one(bool hasAddress)
    {
        var spec = Caller("web1_0", ("cache1", "cache"), ("db1", "db"));
        if (!hasAddress)
            spec = new() { Instance = "web1_0", Uses = { spec.Uses.Select(use => new UseSpec(use) { Place = 0 }) } };
        var first = NamesOf(spec);
        var known = new Dictionary<string, uint>();

        Assert.DoesNotContain(first["db"], Change("mail", "cache").Values);
        Assert.Equal(first, Change("cache", "db"));
        // So many that some have the same hash.
        foreach (var prefix in "abcdef")
        {
            var names = Change([.. Enumerable.Range(0, 990).Select(number => $"{prefix}{number}"), "cache"]);
            Assert.Equal(first["cache"], names["cache"]);
            Assert.Equal(991, names.Values.Distinct().Count());
            Assert.All(names.Values, it =>
                Assert.True((hasAddress ? InstanceRange.Names : ProxiedNames.Names).Contains(it))
            );
        }

        Dictionary<string, uint> Change(params string[] names)
        {
            var next = new InstanceSpec
            {
                Uses = { names.Select(name => new UseSpec { Service = $"{name}1", Name = name }) },
            };
            NamePlaces.Replace(spec, next, known);
            return NamesOf(spec);
        }
    }

    [Fact]
    public void An_address_is_used_again_only_after_all_others()
    {
        var pool = new AddressPool(turn: 3);
        uint[] blocks = [Own - 7, Own + 57];
        HashSet<uint> used = [Own];

        var taken = Enumerable.Range(0, 62).Select(_ => pool.Take(blocks, used)!.Value).ToList();

        Assert.Equal(AddressPool.ListFree(blocks, used).Order(), taken[..61].Order());
        Assert.Equal(taken[0], taken[61]);
        Assert.Empty(taken.Intersect(blocks));
        Assert.Null(pool.Take(blocks, taken.Append(Own).ToHashSet()));
        Assert.DoesNotContain(InstanceRange.Defaults[0].Blocks, InstanceRange.Names.Contains);
    }

    [Fact]
    public void An_instance_resolves_only_the_instances_of_what_it_uses()
    {
        var book = BookOf(instances: 2);

        Assert.Equal("10.209.0.2", Ask(book, "DB1-1", Address));
        Assert.Equal("10.209.0.1 10.209.0.2", Ask(book, "tasks.db", Address));
        Assert.Equal(Ask(book, "db", Address), Ask(book, "db.shop_default", Address));
        Assert.Equal("", Ask(book, "db", Address6));
        Assert.Equal("db1-0", Ask(book, "1.0.209.10.in-addr.arpa", Pointer));
        Assert.Equal("no such name", Ask(book, "9.9.209.10.in-addr.arpa", Pointer));
        Assert.Equal("no such name", Ask(BookOf(instances: 0), "tasks.db", Address));
        Assert.All(["bank1-0", "tasks.bank1", "db.org", "1.0.0.10.in-addr.arpa"], name =>
            Assert.Null(Ask(book, name, Address))
        );
    }

    [Fact]
    public void A_long_answer_is_marked_as_cut_and_is_whole_over_TCP()
    {
        var query = Query("tasks.db", Address);

        var datagram = NameAnswers.For(query, BookOf(instances: 300))!;
        var stream = NameAnswers.For(query, BookOf(instances: 300), ushort.MaxValue)!;

        Assert.InRange(datagram.Length, 490, 512);
        Assert.Equal([2, 0], [datagram[2] & 2, stream[2] & 2]);
        Assert.Equal(300, (stream[6] << 8) + stream[7]);
        Assert.Equal(query.Length + (300 * 16), stream.Length);
    }

    [Fact]
    public void Any_datagram_gets_no_answer_or_one_with_its_id_and_its_question()
    {
        var random = new Random(104);
        var book = BookOf(instances: 1);
        byte[][] queries =
        [
            Query("Db", Address),
            Query("db", Address6),
            Query("tasks.db", Address),
            Query("1.0.209.10.in-addr.arpa", Pointer),
        ];
        var outcomes = new HashSet<int>();
        for (var round = 0; round < 100_000; round++)
        {
            byte[] query = [.. queries[random.Next(queries.Length)]];
            for (var changes = random.Next(3); changes > 0; changes--)
                query[random.Next(query.Length)] = (byte)random.Next();
            query = query[..Math.Min(query.Length, random.Next(4 * query.Length))];

            var failure = NameAnswers.Failure(query);
            var answer = NameAnswers.For(query, book) ?? failure;

            outcomes.Add(answer is null ? -1 : (10 * (answer[3] & 15)) + answer[7]);
            var question = failure?[NameAnswers.HeaderBytes..];
            var isRight =
                answer is null
                || (
                    query.AsSpan(12).StartsWith(question)
                    && answer.AsSpan(12).StartsWith(question)
                    && answer[1] == query[1]
                );
            Assert.True(isRight, Convert.ToHexString(query));
        }
        Assert.Equal([-1, 0, 1, 20, 30], outcomes.Order());
    }

    private static InstanceSpec Caller(string instance, params (string Service, string Name)[] uses)
    {
        var spec = new InstanceSpec
        {
            Instance = instance,
            Uses = { uses.Select(it => new UseSpec { Service = it.Service, Name = it.Name }) },
        };
        NamePlaces.Assign(spec, Own);
        return spec;
    }

    private static Dictionary<string, uint> NamesOf(InstanceSpec spec) =>
        NetworkLayout.NamesOf(spec).ToDictionary(it => it.Use.Name, it => it.Address);

    private static NameBook BookOf(int instances)
    {
        var known = new KnownInstances
        {
            Range = "10.208.0.0/12",
            Services = { Of("db1", "10.209.0.1", instances), Of("bank1", "10.210.0.1", 1) },
        };
        return new(Caller("web1_0", ("db1", "db")), new(new() { Instances = known }));

        static ServiceInstances Of(string service, string first, int count) =>
            new()
            {
                Service = service,
                Instances =
                {
                    Enumerable
                        .Range(0, count)
                        .Select(it => new NamedInstance
                        {
                            Name = $"{service}-{it}",
                            Address = Ipv4.Parse(first) + (uint)it,
                        }),
                },
            };
    }

    private static byte[] Query(string name, byte type) =>
        [
            .. Convert.FromHexString("070901000001000000000000"),
            .. name.Split('.').SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length)),
            .. new byte[] { 0, 0, type, 0, 1 },
        ];

    private static string? Ask(NameBook book, string name, byte type)
    {
        var query = Query(name, type);
        return NameAnswers.For(query, book) switch
        {
            null => null,
            [_, _, _, var code, ..] when (code & 15) == 3 => "no such name",
            var answer when type == Pointer => Encoding.ASCII.GetString(answer[(query.Length + 13)..^1]),
            var answer => string.Join(
                ' ',
                answer[query.Length..].Chunk(16).Select(record => new IPAddress(record[12..]))
            ),
        };
    }
}
