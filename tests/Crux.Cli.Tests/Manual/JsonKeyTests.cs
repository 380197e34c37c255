using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.Operations;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Manual;

/// <summary>The keys that the reference lists for a command are the keys that it prints.</summary>
public sealed partial class JsonKeyTests
{
    private static readonly string Text = File.ReadAllText(Path.Combine(Programs.Root, "docs/reference/cli.md"));

    [GeneratedRegex(@"^\| (?<code>\d+) \| `(?<name>\w+)` \|", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex ExitRow { get; }

    [Theory]
    [InlineData("status", "status")]
    [InlineData("members", "members")]
    [InlineData("services", "services")]
    [InlineData("lookup", "lookup galumph2 --why")]
    [InlineData("health", "health")]
    [InlineData("leader", "leader")]
    [InlineData("boot", "boot")]
    [InlineData("flock show", "flock show")]
    [InlineData("node set", "node set zone=b")]
    [InlineData("doctor", "doctor 10.0.0.66")]
    [InlineData("log set", "log set Crux.Flock=Debug for 10m")]
    [InlineData("log list", "log list")]
    [InlineData("sim list", "sim list")]
    [InlineData("key show", "key show")]
    [InlineData("node list", "node list")]
    [InlineData("sim anchor", "sim anchor memberlist --nodes 20 --crashes 1 --seconds 60")]
    [InlineData("completion", "completion bash")]
    public async Task The_documented_keys_are_the_keys_that_come(string section, string line)
    {
        await using var node = await StaticNode.StartAsync(it =>
        {
            it.LogLevels.Set("Crux", Microsoft.Extensions.Logging.LogLevel.Debug, TimeSpan.FromHours(24));
            it.View.Start(view => view with { Leader = StaticNode.Id(1) });
            // A node that is refused names no leader.
            var refused = section is "status" or "leader" ? null : "no";
            it.Keys.Now = it.Keys.Now with
            {
                Refused = refused,
                Pending = [new(StaticNode.Id(77), "node77", NetAddress.V4(1, 1), default, default)],
                ShutOut = [new(StaticNode.Id(78), 5, true)],
            };
        });
        // Everything that can be said is said, so that every key is seen.
        node.Desk.Standing = StaticDesk.Crowded with
        {
            Sealing = new(0x5ea1, 3, "the leader", 0x0bad),
            Election = StaticDesk.Elected(StaticNode.Id(1)).Election,
        };
        var run = await node.RunAsync([.. line.Split(' '), "--json"]);
        AssertKeys(section, run.Json);
    }

    [Fact]
    public async Task The_documented_keys_of_a_secret_are_the_keys_that_come()
    {
        using var folder = new TemporaryFolder();
        AssertKeys("secret new", (await Transcript.OfAsync("secret", "new", "--out", folder.Path, "--json")).Json);
    }

    [Theory]
    [InlineData("trust rules", "trust rules --all")]
    [InlineData("trust allow", "trust allow batch galumph2 --operator-key")]
    [InlineData("trust log", "trust log")]
    [InlineData("trust rotate", "trust rotate galumph2_3")]
    [InlineData("audit", "audit")]
    [InlineData("trust learn", "trust learn")]
    public async Task The_documented_keys_of_rules_are_the_keys_that_come(string section, string line)
    {
        await using var node = await TrustTests.StartCrowdedAsync();
        var run = await node.RunAsync([
            .. line.Split(' '),
            .. (line.EndsWith("-key", StringComparison.Ordinal) ? new[] { node.KeyPath } : []),
            "--json",
        ]);
        AssertKeys(section, run.Json);
    }

    [Fact]
    public async Task The_documented_keys_of_why_are_the_keys_that_come()
    {
        await using var node = await TrustTests.StartCrowdedAsync();
        AssertKeys("trust why", (await node.RunAsync("trust", "why", "web", "galumph2", "Table", "--json")).Json);
        AssertKeys("trust why", (await node.RunAsync("trust", "why", "web", "galumph2", "Register", "--json")).Json);
        AssertKeys("trust why", (await node.RunAsync("trust", "why", "web", "galumph2", "--json")).Json);
    }

    [Fact]
    public async Task The_documented_keys_of_operators_are_the_keys_that_come()
    {
        using var folder = new TemporaryFolder();
        await using var node = await StaticNode.StartAsync();
        AssertKeys(
            "operator key",
            (await Transcript.OfAsync("operator", "key", "alice", "--out", folder.Path, "--json")).Json
        );
        string[] keys = ["--key", folder.At("alice.operator.pub"), "--operator-key", node.WriteKey()];
        AssertKeys(
            "operator add",
            (await node.RunAsync(["operator", "add", "alice", "--role", "view", .. keys, "--json"])).Json
        );
        AssertKeys("operator list", (await node.RunAsync("operator", "list", "--json")).Json);
    }

    [Fact]
    public async Task The_documented_keys_of_an_absorb_are_the_keys_that_come()
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded);
        AssertKeys(
            "flock absorb",
            (
                await node.RunAsync("flock", "absorb", new string('7', 32), "--operator-key", node.WriteKey(), "--json")
            ).Json
        );
    }

    [Fact]
    public async Task The_documented_keys_of_an_event_are_the_keys_that_come()
    {
        await using var node = await StaticNode.StartAsync();
        using var watch = await LiveRun.StartAsync(node, "watch", "--json");
        node.Events.Publish("boot", "All steps are done.");
        await watch.UntilAsync(lines => lines.Count == 1);
        AssertKeys("watch", JsonElement.Parse(watch.Lines[0]));
    }

    [Fact]
    public async Task The_documented_keys_of_a_failure_are_the_keys_that_come()
    {
        var run = await Transcript.OfAsync("nonsense", "--json");
        Assert.Equal(["exitCode", "message"], run.Json.GetProperty("error").EnumerateObject().Select(key => key.Name));
        Assert.Contains("`error{exitCode:number, message}`", Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_documented_exit_codes_are_the_constants()
    {
        var constants = typeof(ExitCode)
            .GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(field => ((int)field.GetRawConstantValue()!, field.Name))
            .Order();
        var documented = ExitRow
            .Matches(Text)
            .Select(match =>
                (int.Parse(match.Groups["code"].Value, CultureInfo.InvariantCulture), match.Groups["name"].Value)
            )
            .Order();
        Assert.Equal(constants, documented);
    }

    private static void AssertKeys(string command, JsonElement json)
    {
        Assert.Equal(command != "watch", json.TryGetProperty("warnings", out _));
        AssertKeys(
            JsonShape.Answers.Single(answer => answer.Command == command && answer.When.Length == 0).Record,
            json
        );
    }

    private static void AssertKeys(Type record, JsonElement json)
    {
        var keys = JsonShape.KeysOf(record).FindAll(key => key.Name != "warnings");
        Assert.Equal(
            keys.Select(key => key.Name).Order(),
            json.EnumerateObject().Select(key => key.Name).Where(name => name != "warnings").Order()
        );
        foreach (var key in keys)
        {
            var value = json.GetProperty(key.Name);
            if (value.ValueKind == JsonValueKind.Null)
            {
                Assert.True(key.IsNullable, $"{key.Name} is null.");
                continue;
            }
            foreach (var item in key.IsArray ? value.EnumerateArray().ToList() : [value])
                AssertValue(key.Type, item);
        }
    }

    private static void AssertValue(Type type, JsonElement value)
    {
        var kind = JsonShape.KindOf(type);
        var printed = value.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? "bool"
            : value.ValueKind.ToString().ToLowerInvariant();
        Assert.Equal(kind == "map" ? "object" : kind, printed);
        if (kind == "object")
            AssertKeys(type, value);
    }
}
