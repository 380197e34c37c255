using Crux.Compose;
using Crux.Compose.Tests;
using Crux.Linux;
using Crux.Operations.Lists;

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

    /// <summary>Does what those commands of <c>crux</c> do, in this process: starting them would take most of the time.</summary>
    public static FileResult Measure(string path, string name)
    {
        var folder = Path.GetDirectoryName(path)!;
        var variables = new Dictionary<string, string> { ["HOME"] = "/srv/operator", ["PWD"] = folder };
        var options = new ComposeOptions([path]) { Variable = variables.GetValueOrDefault };
        var files = new DiskFiles(Libc.OwnersOf);
        var translation = Translation.Of(ComposeProject.Load(options, files), files);
        var messages = translation.Messages.ToLookup(it => it.Kind, it => (it.Topic, it.Text));
        var errors = messages[MessageKind.Error].ToList();
        if (errors.Count == 0)
            errors.AddRange(
                new ListFile(path, translation.Name, translation.Text).Errors.Select(it => ("khan check", it.Message))
            );

        var isFirstChoice =
            ComposeOptions.DefaultNames.First(it => File.Exists(Path.Join(folder, it))) == Path.GetFileName(path);
        var differences = Oracle.Program is null
            ? null
            : Oracle.Compare(
                options with
                {
                    AddsOverride = isFirstChoice,
                },
                variables,
                isFirstChoice ? [] : ["-f", path]
            );
        return new(name, errors, [.. messages[MessageKind.Todo].Select(it => it.Topic)], differences);
    }
}
