using System.Globalization;
using Crux.Bench.Compose;
using Crux.Compose;
using Crux.Compose.Tests;

if (args is not [var folder] || !Directory.Exists(folder))
{
    Console.Error.WriteLine(
        "Usage: bench/compose-files FOLDER\nImports each Compose file below FOLDER, which has one folder for each repository."
    );
    return 2;
}
if (Oracle.Program is null)
    Console.Error.WriteLine($"The files are not compared with 'docker compose config'. {Oracle.Missing}");

// A link would count its files twice.
var search = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
var files = Directory
    .EnumerateFiles(Path.GetFullPath(folder), "*compose.y*ml", search)
    .Where(path => ComposeOptions.DefaultNames.Contains(Path.GetFileName(path)))
    .Order(StringComparer.Ordinal);
var results = files
    .AsParallel()
    .AsOrdered()
    .Select(path => FileResult.Measure(path, Path.GetRelativePath(folder, path)))
    .ToList();

foreach (var result in results)
{
    foreach (
        var line in result
            .Errors.Select(error => $"refused: {error.Topic}: {error.Text}")
            .Concat(result.Differences?.Take(5) ?? [])
    )
        Console.Error.WriteLine($"{result.Name}: {line}");
}
Console.WriteLine(
    "| repository | files | import | Compose reads | of those, import | read differently |\n|---|---|---|---|---|---|"
);
foreach (
    var (name, group) in results
        .GroupBy(result => result.Name.Split('/')[0])
        .Select(group => (group.Key, group.ToList()))
        .Append(("all", results))
)
{
    var valid = group.FindAll(result => result.Differences is not null);
    Console.WriteLine(
        $"| {name} | {group.Count} | {Share(group)} | {valid.Count} | {Share(valid)} | {valid.Count(result => result.Differences!.Count > 0)} |"
    );
}
WriteCounts("refusal", results.SelectMany(result => result.Errors.Select(error => error.Topic).Distinct()));
WriteCounts(
    "imported, and needs",
    results.Where(result => result.IsImported).SelectMany(result => result.Todos.Distinct())
);
return 0;

static string Share(List<FileResult> group)
{
    var count = group.Count(result => result.IsImported);
    return string.Create(CultureInfo.InvariantCulture, $"{count} ({100.0 * count / Math.Max(1, group.Count):0.0}%)");
}

static void WriteCounts(string title, IEnumerable<string> topics)
{
    Console.WriteLine($"\n| {title} | files |\n|---|---|");
    foreach (var (topic, count) in topics.CountBy(topic => topic).OrderByDescending(it => it.Value))
        Console.WriteLine($"| {topic} | {count} |");
}
