using System.Diagnostics;
using System.Text.Json.Nodes;
using Crux.Compose.Tests;

namespace Crux.Bench.Compose;

/// <summary>What <c>crux import</c>, <c>crux khan check</c> and <c>docker compose config</c> make of one file.</summary>
/// <param name="Differences">Null if Compose refuses the file, or is not installed.</param>
internal sealed record FileResult(
    string Name,
    List<(string Topic, string Text)> Errors,
    List<string> Todos,
    List<string>? Differences
)
{
    public bool IsImported => Errors.Count == 0;

    public static FileResult Measure(string crux, string path, string name)
    {
        var (code, output) = Run(crux, path, "import", "--json", path);
        var answer = code is 0 or 1 ? JsonNode.Parse(output) : null;
        var messages = (answer?["messages"]?.AsArray() ?? []).ToLookup(
            it => $"{it!["kind"]}",
            it => (Topic: $"{it!["topic"]}", Text: $"{it["message"]}")
        );
        var errors = messages["error"].ToList();
        if (code != 0 && errors.Count == 0)
            errors.Add(("crash", $"exit code {code}"));
        if (code == 0 && !PassesCheck(crux, path, $"{answer!["list"]}"))
            errors.Add(("khan check", "the list has errors"));
        var isFirstChoice =
            Crux.Compose.ComposeOptions.DefaultNames.First(it =>
                File.Exists(Path.Join(Path.GetDirectoryName(path), it))
            ) == Path.GetFileName(path);
        var differences = Oracle.Program is null
            ? null
            : Oracle.Compare(
                new([path]) { AddsOverride = isFirstChoice },
                VariablesOf(path),
                isFirstChoice ? [] : ["-f", path]
            );
        return new(name, errors, [.. messages["todo"].Select(it => it.Topic)], differences);
    }

    private static Dictionary<string, string> VariablesOf(string path) =>
        new() { ["HOME"] = "/srv/operator", ["PWD"] = Path.GetDirectoryName(path)! };

    // Beside the Compose file, because the list names files there.
    private static bool PassesCheck(string crux, string path, string list)
    {
        var file = $"{path}.{Guid.NewGuid():N}.khan";
        try
        {
            File.WriteAllText(file, list);
            return Run(crux, path, "khan", "check", file).Code == 0;
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static (int Code, string Output) Run(string crux, string path, params string[] arguments)
    {
        var start = new ProcessStartInfo(crux, arguments)
        {
            WorkingDirectory = Path.GetDirectoryName(path),
            RedirectStandardOutput = true,
        };
        foreach (
            var name in start
                .Environment.Keys.Where(name => !name.StartsWith("DOTNET_", StringComparison.Ordinal))
                .ToList()
        )
            start.Environment.Remove(name);
        foreach (var (name, value) in VariablesOf(path))
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output);
    }
}
