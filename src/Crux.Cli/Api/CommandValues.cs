using System.CommandLine;
using System.Globalization;
using System.Text;
using Crux.Cli.Running;
using Crux.Operations.Copying;
using Crux.Operations.Lists;

namespace Crux.Cli.Api;

/// <summary>The values of a request, as its command reads them. A file's value is its path in the request's folder, and never one that the caller wrote.</summary>
internal sealed class CommandValues : Values
{
    private readonly Dictionary<Symbol, List<string>> _texts = [];

    private readonly bool _namesHorde;

    private CommandValues(bool namesHorde) => _namesHorde = namesHorde;

    /// <summary>Stores the request's files.</summary>
    /// <exception cref="ApiFault">A value can't be used.</exception>
    public static async Task<CommandValues> ReadAsync(
        ApiRoute route,
        RequestValues given,
        RequestFolder folder,
        Stream upload,
        bool namesHorde,
        CancellationToken cancellationToken
    )
    {
        var values = new CommandValues(namesHorde);
        string? skipped = null;
        foreach (var parameter in route.Parameters)
        {
            var texts = given.TextsOf(parameter.Name).ToList();
            foreach (var (name, content) in given.FilesOf(parameter.Name))
                texts.Add(
                    await folder.AddAsync(
                        name,
                        new MemoryStream(content),
                        isProgram: parameter.Name == "path",
                        cancellationToken
                    )
                );

            // For a view, an empty filter means all.
            if (route.Kind == RouteKind.View)
                texts.RemoveAll(text => text.Length == 0);
            if (parameter.Symbol is Option { Name: not "--entrypoint" } && texts.Contains(""))
                throw ApiFault.BadRequest($"'{parameter.Name}' is empty. Give it a value, or leave it out.");
            if (parameter.Symbol is Argument && texts.Count > 0 && skipped is not null)
                throw ApiFault.BadRequest($"'{parameter.Name}' needs '{skipped}' too.");
            if (parameter.Symbol is Argument && texts.Count == 0)
                skipped ??= parameter.Name;
            if (
                parameter.Symbol is { } symbol
                && texts.Count > 0
                && !(parameter.Kind == ParameterKind.Flag && texts[0] == "false")
            )
                values._texts[symbol] = texts;
        }

        await values.AddImpliedAsync(route, given, folder, upload, cancellationToken);
        return values;
    }

    public override T? Get<T>(Option<T> option)
        where T : default =>
        (T?)(Convert<T>(option) ?? (option.HasDefaultValue ? option.GetDefaultValue() : Nothing<T>()));

    public override T? Get<T>(Argument<T> argument)
        where T : default =>
        (T?)(Convert<T>(argument) ?? (argument.HasDefaultValue ? argument.GetDefaultValue() : Nothing<T>()));

    public override bool Has(Symbol symbol) => _texts.ContainsKey(symbol) || (symbol.Name == "--horde" && _namesHorde);

    private static T? Nothing<T>() => Array.Empty<string>() is T none && typeof(T).IsArray ? none : default;

    private static string ListNameOf(RequestValues given)
    {
        var name = given.TextOf("list")!;
        if (!NameRules.Holds(name))
            throw ApiFault.BadRequest($"The name of a list needs {NameRules.InWords}.");
        if (AppliedLists.HasExtension(name))
            throw ApiFault.BadRequest(
                $"Name the list without its file's extension: /lists/{Path.GetFileNameWithoutExtension(name)}"
            );
        if (HordeNames.HordeOf(name) is { Length: > 0 } horde)
            throw ApiFault.BadRequest($"Give the horde in the query: /lists/{HordeNames.LocalOf(name)}?horde={horde}");
        return name;
    }

    private object? Convert<T>(Symbol symbol)
    {
        if (!_texts.TryGetValue(symbol, out var texts))
            return null;
        if (typeof(T) == typeof(string[]))
            return texts.ToArray();
        try
        {
            return System.Convert.ChangeType(
                texts[0],
                Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T),
                CultureInfo.InvariantCulture
            );
        }
        catch (Exception problem) when (problem is OverflowException or FormatException)
        {
            throw Misuse($"'{texts[0]}' is not a valid value of {symbol.Name}");
        }
    }

    private async Task AddImpliedAsync(
        ApiRoute route,
        RequestValues given,
        RequestFolder folder,
        Stream upload,
        CancellationToken cancellationToken
    )
    {
        var command = route.Command;
        if (route.Kind == RouteKind.Upload)
            _texts[command.Arguments[0]] =
            [
                await folder.AddAsync(
                    given.TextOf("filename") ?? "program",
                    upload,
                    isProgram: true,
                    cancellationToken
                ),
            ];
        if (route.Kind == RouteKind.List)
        {
            var name = ListNameOf(given);
            var isCompose = given.IsSet("compose");
            var source = new MemoryStream(Encoding.UTF8.GetBytes(given.TextOf("source")!));
            _texts[command.Arguments[0]] =
            [
                await folder.AddAsync(
                    isCompose ? "compose.yaml" : $"{name}.khan",
                    source,
                    isProgram: false,
                    cancellationToken
                ),
            ];
            if (isCompose)
                Set("--project-name", name);
        }

        if (route.Kind == RouteKind.Archive)
        {
            var inside = $"{given.TextOf("service")}:{given.TextOf("path")}";
            var isInward = route.Method == "PUT";
            _texts[command.Arguments[0]] = [isInward ? CopyOrder.Stream : inside];
            _texts[command.Arguments[1]] = [isInward ? inside : CopyOrder.Stream];
        }

        if (route.Kind == RouteKind.Terminal)
            Set("--tty", "true");
        if (
            route.Kind == RouteKind.Terminal
            || (route.Verb == "exec" && given.TextOf(ApiParameter.Input.Name) is not null)
        )
            Set("--stdin", "true");

        void Set(string option, string text) => _texts[command.Options.Single(it => it.Name == option)] = [text];
    }
}
