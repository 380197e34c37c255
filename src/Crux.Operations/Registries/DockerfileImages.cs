using System.Text.RegularExpressions;

namespace Crux.Operations.Registries;

/// <summary>Finds the images that a Dockerfile names in <c>FROM</c>, <c>COPY --from</c> and <c>RUN --mount</c>. It does no IO.</summary>
public static class DockerfileImages
{
    private static readonly Regex Variable = new(
        @"\$(?:(?<name>\w+)|\{(?<name>\w+)(?::?(?<sign>[-+])(?<word>[^}]*))?\})"
    );
    private static readonly Regex From = new(@"^--(?:from=|mount=(?:.*,)?from=)([^,]+)");

    /// <summary>Each name as it is written, and with its variables filled in. Stages are left out.</summary>
    /// <param name="given">The build's arguments.</param>
    public static List<(string Written, string Name)> Find(string dockerfile, IReadOnlyDictionary<string, string> given)
    {
        var global = new Dictionary<string, string>();
        var values = global;
        var stages = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "scratch" };
        var found = new List<(string Written, string Name)>();
        foreach (var words in InstructionsOf(dockerfile))
        {
            var flags = words.Skip(1).TakeWhile(word => word.StartsWith("--", StringComparison.Ordinal)).ToList();
            var rest = words[(1 + flags.Count)..];
            switch (words[0].ToUpperInvariant())
            {
                case "ARG":
                    foreach (var pair in rest.Select(word => word.Split('=', 2)))
                    {
                        var fallback = pair is [_, var text]
                            ? Fill(text, values)
                            : global.GetValueOrDefault(pair[0], "");
                        values[pair[0]] = given.GetValueOrDefault(pair[0], fallback);
                    }
                    break;
                case "FROM" when rest is [var image, ..]:
                    found.Add((image, Fill(image, global)));
                    stages.UnionWith(rest.Skip(2));
                    values = [];
                    break;
                case "COPY" or "RUN":
                    var sources = flags.Select(flag => From.Match(flag).Groups[1].Value).Where(it => it.Length > 0);
                    found.AddRange(sources.Select(source => (source, Fill(source, values))));
                    break;
            }
        }
        // A number is the index of a stage.
        return [.. found.Where(it => !stages.Contains(it.Name) && !it.Name.All(char.IsAsciiDigit)).Distinct()];
    }

    private static IEnumerable<string[]> InstructionsOf(string dockerfile)
    {
        var lines = dockerfile.Split('\n', StringSplitOptions.TrimEntries).Where(line => line is not ("" or ['#', ..]));
        return string.Join('\n', lines)
            .Replace("\\\n", " ", StringComparison.Ordinal)
            .Split('\n')
            .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length > 1);
    }

    private static string Fill(string text, Dictionary<string, string> values) =>
        Variable.Replace(text.Trim('"', '\''), match =>
        {
            var value = values.GetValueOrDefault(match.Groups["name"].Value, "");
            var usesWord = match.Groups["sign"].Value == (value.Length == 0 ? "-" : "+");
            return usesWord ? match.Groups["word"].Value : value;
        });
}
