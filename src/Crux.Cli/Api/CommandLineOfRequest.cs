using System.CommandLine;
using System.Text;

namespace Crux.Cli.Api;

/// <summary>Turns a request into the words of its command. No value can become an option, or the path of a file that it did not bring.</summary>
internal sealed class CommandLineOfRequest(ApiRoute route, RequestValues values, RequestFolder folder)
{
    private readonly List<string> _options = [],
        _arguments = [];

    /// <summary>For the audit trail, which viewers can read. It has only the values that can't be secrets.</summary>
    public string Summary
    {
        get
        {
            var subject = route.Variable ?? route.Parameters.FirstOrDefault(it => it.Symbol is Argument)?.Name;
            var figures = route
                .Parameters.Where(it => it is { Symbol: Argument, Kind: ParameterKind.Whole })
                .Select(it => it.Name);
            var flags = route.Parameters.Where(it =>
                it is { Symbol: Option, Kind: ParameterKind.Flag, Name: not "wait" } && values.IsSet(it.Name)
            );
            var words = figures.Prepend(subject ?? "").SelectMany(values.TextsOf).Where(NameRules.Holds);
            return string.Join(' ', [route.Verb, .. words, .. flags.Select(it => it.Symbol!.Name)]);
        }
    }

    /// <summary>Writes the request's files, and returns the words.</summary>
    /// <param name="shared">The options that every command takes.</param>
    /// <exception cref="ApiFault">A value can't be used.</exception>
    public async Task<List<string>> BuildAsync(
        IEnumerable<string> shared,
        Stream upload,
        CancellationToken cancellationToken
    )
    {
        if (route.Kind == RouteKind.List)
            await AddListAsync(cancellationToken);
        if (route.Kind == RouteKind.Upload)
            _arguments.Add(
                await folder.AddAsync(
                    values.TextOf("filename") ?? "program",
                    upload,
                    isProgram: true,
                    cancellationToken
                )
            );
        string? skipped = null;
        foreach (var parameter in route.Parameters)
        {
            var words = values.TextsOf(parameter.Name).ToList();
            foreach (var (name, content) in values.FilesOf(parameter.Name))
                words.Add(
                    await folder.AddAsync(
                        name,
                        new MemoryStream(content),
                        isProgram: parameter.Name == "path",
                        cancellationToken
                    )
                );
            if (parameter.Symbol is Option option)
            {
                AddOption(parameter, option, words);
            }
            else if (parameter.Symbol is Argument)
            {
                // The value would move up into the place of the missing one.
                if (words.Count > 0 && skipped is not null)
                    throw ApiFault.BadRequest($"'{parameter.Name}' needs '{skipped}' too.");
                skipped ??= words.Count == 0 ? parameter.Name : null;
                _arguments.AddRange(words);
            }
        }
        return
        [
            .. route.Verb.Split(' '),
            .. shared,
            .. _options,
            .. _arguments.Count > 0 ? _arguments.Prepend("--") : [],
        ];
    }

    private void AddOption(ApiParameter parameter, Option option, List<string> words)
    {
        // With nothing after the =, the parser would take the next word for the value.
        if (words.Contains(""))
            throw ApiFault.BadRequest($"'{parameter.Name}' is empty. Give it a value, or leave it out.");
        _options.AddRange(
            parameter.Kind == ParameterKind.Flag
                ? words.Where(word => word == "true").Select(_ => option.Name)
                : words.Select(word => $"{option.Name}={word}")
        );
    }

    private async Task AddListAsync(CancellationToken cancellationToken)
    {
        var (name, isCompose) = (values.TextOf("list")!, values.IsSet("compose"));
        if (!NameRules.Holds(name))
            throw ApiFault.BadRequest($"The name of a list needs {NameRules.InWords}.");
        if (AppliedLists.HasExtension(name))
            throw ApiFault.BadRequest(
                $"Name the list without its file's extension: /lists/{Path.GetFileNameWithoutExtension(name)}"
            );
        if (HordeNames.HordeOf(name) is { Length: > 0 } horde)
            throw ApiFault.BadRequest($"Give the horde in the query: /lists/{HordeNames.LocalOf(name)}?horde={horde}");
        var source = new MemoryStream(Encoding.UTF8.GetBytes(values.TextOf("source")!));
        _arguments.Add(
            await folder.AddAsync(
                isCompose ? "compose.yaml" : $"{name}.khan",
                source,
                isProgram: false,
                cancellationToken
            )
        );
        if (isCompose)
            _options.Add($"--project-name={name}");
    }
}
