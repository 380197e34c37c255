using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Crux.Compose.Tests;

/// <summary>Compares how Crux reads a project with what <c>docker compose config</c> prints. That command needs no engine.</summary>
internal static class Oracle
{
    public const string Variable = "CRUX_TEST_COMPOSE";

    public const string Missing =
        $"This needs Docker Compose 2 or later. Run ./test with micromamba installed, or set {Variable} to the path of docker-compose.";

    private static readonly string[] Sizes =
    [
        "mem_limit",
        "mem_reservation",
        "memswap_limit",
        "shm_size",
        "memory",
        "size",
    ];
    private static readonly string[] Times =
    [
        "interval",
        "timeout",
        "start_period",
        "start_interval",
        "stop_grace_period",
        "delay",
        "window",
        "monitor",
    ];

    /// <summary>What Compose writes out although the file does not say it, or leaves out although it does.</summary>
    private static readonly Regex Default = new(
        @"/ports/\d+/mode=ingress$|/build/dockerfile=Dockerfile$|/depends_on/[^/]+/required=true$|/build/context=\.$|/bind/create_host_path=|/bind/selinux="
            + @"|/reservations/devices/\d+/count=(-1|all)$|^/services/[^/]+/(?!environment/|labels/|command/|entrypoint/)[^=]*=(false|0)?$"
    );

    /// <summary>Null if it is not installed.</summary>
    public static string? Program => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path ? path : null;

    /// <summary>The values that only one of the two has; null if Compose refuses the project.</summary>
    /// <param name="arguments">What says the same as <paramref name="options"/> to Compose.</param>
    public static List<string>? Compare(
        ComposeOptions options,
        IReadOnlyDictionary<string, string> variables,
        params string[] arguments
    )
    {
        var start = new ProcessStartInfo(Program!, [.. arguments, "config", "--format", "json"])
        {
            WorkingDirectory = Path.GetDirectoryName(options.Files[0]),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        process.BeginErrorReadLine();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
            return null;
        var project = ComposeProject.Load(options with { Variable = variables.GetValueOrDefault }, new DiskFiles());
        var own = project.ToJson();
        own["name"] = project.Name;
        // Compose doubles each $, so that its output can be read again.
        var theirs = JsonNode.Parse(output.Replace("$$", "$", StringComparison.Ordinal))!;
        RemoveImplied(theirs, own);
        var (expected, actual) = (FactsOf(theirs), FactsOf(own));
        return
        [
            .. project
                .Messages.Where(message => message.Kind == MessageKind.Error)
                .Select(message => $"only Crux refuses: {message.Text}"),
            .. expected.Except(actual).Select(fact => $"only Compose: {fact}"),
            .. actual.Except(expected).Select(fact => $"only Crux: {fact}"),
        ];
    }

    // Compose adds these while it reads, and Crux while it translates.
    private static void RemoveImplied(JsonNode theirs, JsonNode own)
    {
        foreach (var (name, service) in theirs["services"]?.AsObject() ?? [])
        {
            var written = own["services"]?[name];
            if (
                written?["networks"] is not JsonObject { Count: > 0 }
                && service!["networks"]?.ToJsonString() == """{"default":null}"""
            )
                service.AsObject().Remove("networks");
            var implied =
                $"{service!["links"]} {service["volumes_from"]} {service["network_mode"]} {service["pid"]} {service["ipc"]}";
            foreach (var (other, _) in service["depends_on"]?.AsObject().ToList() ?? [])
            {
                if (written?["depends_on"]?[other] is null && implied.Contains(other, StringComparison.Ordinal))
                    service["depends_on"]!.AsObject().Remove(other);
            }
        }
        // It leaves out what no service uses, and names the rest.
        foreach (var kind in new[] { "volumes", "networks", "secrets", "configs" })
        {
            foreach (var (name, item) in own[kind]?.AsObject().ToList() ?? [])
            {
                if (theirs[kind]?[name] is null)
                    own[kind]!.AsObject().Remove(name);
                else if (item?["environment"] is not null)
                    Array.ForEach([item, theirs[kind]![name]!], it => it.AsObject().Remove("content"));
                else if (item?["external"] is JsonObject named)
                    (item["name"], item["external"]) = (named["name"]?.DeepClone(), "true");
            }
            foreach (
                var (name, item) in theirs[kind]?.AsObject().Where(item => own[kind]?[item.Key]?["name"] is null) ?? []
            )
                item!.AsObject().Remove("name");
        }
    }

    private static HashSet<string> FactsOf(JsonNode root) =>
        [
            .. root.AsObject()
                .Where(field => field.Key != "version")
                .SelectMany(field => Flatten(field.Value, "", field.Key))
                .Where(fact => !Default.IsMatch(fact)),
        ];

    private static IEnumerable<string> Flatten(JsonNode? node, string parent, string key)
    {
        var path = $"{parent}/{key}";
        var isUsersKey =
            parent.EndsWith("/environment", StringComparison.Ordinal)
            || parent.EndsWith("/labels", StringComparison.Ordinal);
        var isMember = Regex.IsMatch(path, "^/services/[^/]+/networks/[^/]+$");
        IEnumerable<string> facts = node switch
        {
            _ when key.StartsWith("x-", StringComparison.Ordinal) && !isUsersKey => [],
            JsonObject map => map.SelectMany(field => Flatten(field.Value, path, field.Key)),
            JsonArray list when key is "extra_hosts" => list.Select(item => $"{path}={item}"),
            JsonArray list when key is "labels" => list.Select(item => $"{path}/{item}"),
            JsonArray list => list.SelectMany((item, index) => Flatten(item, path, $"{index}")),
            null => parent.EndsWith("/labels", StringComparison.Ordinal) ? [$"{path}="] : [],
            _ => [$"{path}={(isUsersKey ? $"{node}" : Normal(path, key, $"{node}"))}"],
        };
        return isMember ? facts.Append(path) : facts;
    }

    private static string Normal(string path, string key, string text)
    {
        var parts = Regex.Matches(text.ToLowerInvariant(), "([0-9.]+) ?([a-z]*)");
        if ((Sizes.Contains(key) || Times.Contains(key) || key == "cpus") && parts.Count > 0)
        {
            var sum = parts.Sum(part =>
                double.Parse(part.Groups[1].Value, CultureInfo.InvariantCulture)
                * UnitOf(part.Groups[2].Value, Times.Contains(key))
            );
            return (key == "cpus" ? sum : Math.Floor(sum)).ToString(CultureInfo.InvariantCulture);
        }
        if (key == "mode" && Regex.IsMatch(text, "^0[0-7]+$"))
            return $"{Convert.ToInt32(text, 8)}";
        return key is "target" or "source" && path.Contains("/volumes/", StringComparison.Ordinal)
            ? Path.TrimEndingDirectorySeparator(text)
            : text;
    }

    private static double UnitOf(string unit, bool isTime) =>
        isTime
            ? unit switch
            {
                "ms" => 1,
                "s" => 1e3,
                "m" => 60e3,
                "h" => 3_600e3,
                _ => 86_400e3,
            }
            : Math.Pow(1024, unit.Length == 0 ? 0 : "kmgt".IndexOf(unit[0], StringComparison.Ordinal) + 1);
}
