using System.Text;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>The limits on the lists and maps of a project. <c>#</c> stands for an entry's number.</summary>
public sealed class LimitTests
{
    private const string Web = "services:\n web:\n  image: a\n  ";
    private const string Entries = "more than 1000 entries";

    [Theory]
    [InlineData("ports: [", "'#:#',", "]")]
    [InlineData("expose: [", "#,", "]")]
    [InlineData("volumes: [", "/v#,", "]")]
    [InlineData("volumes_from: [", "web,", "]")]
    [InlineData("tmpfs: [", "/t#,", "]")]
    [InlineData("devices: [", "/dev/d#,", "]")]
    [InlineData("networks: {default: {aliases: [", "a#,", "]}}")]
    [InlineData("networks: [", "n#,", "]")]
    [InlineData("links: [", "'web:a#',", "]")]
    [InlineData("extra_hosts: [", "h#=10.0.0.9,", "]")]
    [InlineData("environment: {", "V#: a,", "}")]
    [InlineData("env_file: [", "f#,", "]")]
    [InlineData("labels: [", "l#=a,", "]")]
    [InlineData("depends_on: [", "s#,", "]")]
    [InlineData("secrets: [", "s#,", "]")]
    [InlineData("configs: [", "c#,", "]")]
    [InlineData("profiles: [", "p#,", "]")]
    [InlineData("cap_add: [", "C#,", "]")]
    [InlineData("ulimits: {", "u#: 1,", "}")]
    [InlineData("x-crux: [", "apart a#,", "]")]
    [InlineData("command: ", "w# ", "")]
    [InlineData("healthcheck: {test: [CMD,", "w#,", "]}")]
    [InlineData("build: {args: [", "A#=a,", "]}")]
    [InlineData("deploy: {placement: {constraints: [", "node.labels.a#==a,", "]}}")]
    public void A_long_list_or_map_of_a_service_is_refused_with_one_error(string start, string entry, string end)
    {
        var error = Assert.Single(Translate(Web + start + Repeat(entry, 1_001) + end).Messages);

        Assert.Equal(MessageKind.Error, error.Kind);
        Assert.Contains(Entries, error.Text);
    }

    [Theory]
    [InlineData(Web, "k#: a\n  ", 1_001, "", "at most 1000 keys")]
    [InlineData(Web + "ports: [", "'#:#/udp',\n   ", 1_000, "]", "at most 64 ports or ranges")]
    [InlineData(Web + "ports: [", "1-40000,", 2, "]", "more than 200000 values")]
    [InlineData(Web + "ports: [", "1-9000,", 1, "]", "at most 64 ports or ranges")]
    [InlineData(
        Web + "labels: {caddy.reverse_proxy: '{{upstreams}}', caddy: ",
        "h# ",
        1_001,
        "}",
        "at most 1000 routes"
    )]
    [InlineData(Web + "labels: {traefik.http.routers.a.rule: 'Host(", "h#,", 1_001, "a)'}", "at most 1000 routes")]
    [InlineData("", "---\n" + Web + "dns: [a#, b#]\n", 501, "", Entries)]
    [InlineData(Web + "ports: [1-2000]\n", "---\nservices: {web: {ports: []}}\n", 600, "", "merges more than 1000000")]
    [InlineData(Web + "\n", "k#: a\n", 501, "", "more than 500 errors")]
    [InlineData("services:\n", " s#: {image: a}\n", 251, "", "at most 250 services")]
    public void Other_ways_to_grow_name_their_limit(string start, string entry, int count, string end, string limit) =>
        Translate(start + Repeat(entry, count) + end).Says(MessageKind.Error, limit);

    [Theory]
    [InlineData("environment", "V#=a", "larger than 256 KiB")]
    [InlineData("volumes", "/v#", "at most 10000 volumes")]
    public void What_many_services_have_together_is_limited_too(string key, string entry, string limit)
    {
        var common = $"x-a: &a {{image: a, {key}: [{Repeat($"{entry},", 200)}]}}\n";

        Translate($"{common}services:\n{Repeat(" s#: *a\n", 120)}").Says(MessageKind.Error, limit);
    }

    [Fact]
    public void One_secret_that_many_services_read_counts_for_each() =>
        Translate(
                $"secrets: {{key: {{file: key}}}}\nx-a: &a {{image: a, secrets: [{Repeat("{source: key, target: t#},", 3)}]}}\n"
                    + $"services:\n{Repeat(" s#: *a\n", 200)}",
                ("key", new string('k', 32_000))
            )
            .Says(MessageKind.Error, "secrets would be larger than 16 MiB");

    [Fact]
    public void Lists_at_the_limit_and_those_of_other_tools_are_accepted()
    {
        TranslateWeb($"labels: [{Repeat("l#=a,", 1_000)}]\nx-other: [{Repeat("#,", 2_000)}]").Has("run shop-web");
        TranslateWeb("network_mode: host\nports: ['10000-20000:10000-20000/udp']").Has("network host");
    }

    private static string Repeat(string entry, int count)
    {
        var text = new StringBuilder();
        for (var number = 1; number <= count; number++)
            text.Append(entry.Replace("#", $"{number}", StringComparison.Ordinal));
        return text.ToString();
    }
}
