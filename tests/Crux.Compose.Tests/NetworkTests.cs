using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>Which host name leads to which service.</summary>
public sealed class NetworkTests
{
    private static readonly string[] Networks = ["front", "back", "1.side"];

    /// <summary>So few that they collide, also with the names of the services.</summary>
    private static readonly string[] Names = ["s0", "s1", "s2", "db", "DB", "cache", "a.b", "localhost"];

    [Fact]
    public void The_list_of_250_services_grows_with_their_number_and_each_knows_all_others()
    {
        var small = Translate(ProjectOf(25)).Has();
        var large = Translate(ProjectOf(250)).Has();

        Assert.InRange(large.Text.Length, 1, 11 * small.Text.Length);
        var list = KhanList.Read(large.Text);
        Assert.Equal(250, list.Services.Count);
        Assert.All(list.Services, service => Assert.Equal(3 * 250, list.Networks.NamesOf(service).Count()));

        static string ProjectOf(int count) =>
            "services:\n"
            + string.Concat(
                Enumerable
                    .Range(0, count)
                    .Select(n => $"  app{n}: {{image: a, container_name: shop_app_{n}, hostname: host{n}}}\n")
            );
    }

    [Fact]
    public void Own_names_come_first_then_links_then_the_peers_in_the_order_of_the_file()
    {
        var random = new Random(109);
        for (var round = 0; round < 300; round++)
        {
            var members = Enumerable.Range(0, random.Next(1, 6)).Select(n => Member.Of(n, random)).ToList();
            var project =
                $"networks: {{{string.Join(", ", Networks.Select(name => $"{name}: {{}}"))}}}\nservices:\n"
                + string.Concat(members.Select(member => member.Yaml(members)));

            var list = KhanList.Read(Translate(project).Has().Text);

            foreach (var (member, service) in members.Zip(list.Services))
                Assert.Equal(Expected(member, members), list.Networks.NamesOf(service));
        }
    }

    private static List<(string Service, string Name)> Expected(Member member, List<Member> all)
    {
        var peers = all.FindAll(other => other.Aliases.Keys.Any(member.Aliases.ContainsKey));
        var taken = new HashSet<string>(member.NamesFor(member), StringComparer.OrdinalIgnoreCase)
        {
            "localhost",
            member.ExtraHost,
        };
        var links = peers.Where(peer => peer.Name == "s0" && peer != member).Select(peer => (peer, name: member.Link));
        var others = from peer in peers where !peer.IsJob from name in peer.NamesFor(member) select (peer, name);
        var own = member
            .NamesFor(member)
            .Except(["localhost", member.ExtraHost], StringComparer.OrdinalIgnoreCase)
            .Where(_ => !member.IsJob)
            .Select(name => (peer: member, name));
        return
        [
            .. links
                .Where(it => taken.Add(it.name))
                .Concat(own)
                .Concat(others.Where(it => taken.Add(it.name)))
                .Select(it => ($"shop-{it.peer.Name}", it.name.ToLowerInvariant())),
        ];
    }

    /// <param name="Link">Its name for s0.</param>
    private sealed record Member(
        string Name,
        string ContainerName,
        string HostName,
        string ExtraHost,
        string Link,
        OrderedDictionary<string, string[]> Aliases
    )
    {
        public bool IsJob { get; private set; }

        public static Member Of(int number, Random random)
        {
            var aliases = new OrderedDictionary<string, string[]>();
            foreach (var network in random.GetItems(Networks, random.Next(1, 4)))
                aliases[network] = random.GetItems(Names, random.Next(3));
            var names = random.GetItems(Names, 4);
            return new($"s{number}", names[0], names[1], names[2], names[3], aliases);
        }

        public IEnumerable<string> NamesFor(Member caller) =>
            Aliases
                .Where(network => caller.Aliases.ContainsKey(network.Key))
                .SelectMany(network => network.Value)
                .Prepend(HostName)
                .Prepend(ContainerName)
                .Prepend(Name);

        // The last of five waits for the one before it, which makes that a job.
        public string Yaml(List<Member> all)
        {
            IsJob = Name == "s3" && all.Count == 5;
            var networks = Aliases.Select(it => $"{it.Key}: {{aliases: [{string.Join(", ", it.Value)}]}}");
            return $$"""
                  {{Name}}:
                    image: a
                    container_name: {{ContainerName}}
                    hostname: {{HostName}}
                    extra_hosts: ["{{ExtraHost}}=10.0.0.9"]
                    links: [{{(Name == "s0" ? "" : $"'s0:{Link}'")}}]
                    depends_on: {{(Name == "s4" ? "{s3: {condition: service_completed_successfully}}" : "[]")}}
                    networks: { {{string.Join(", ", networks)}} }

                """;
        }
    }
}
