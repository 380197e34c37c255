using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using Crux.Cli.Startup;

namespace Crux.Cli.Tests.Manual;

/// <summary>Writes docs/reference/commands.md from the commands. An option, an argument or a record that many commands have is described once.</summary>
internal sealed partial class CommandReference
{
    private const int SharedFromCommands = 3,
        SharedFromKeys = 4;

    // Every --wait ends so. The page says it once, among the common options.
    private const string WaitFails = "; exit with 1 and the reason if that fails";

    private readonly RootCommand _root = CommandTree.Build();
    private readonly StringBuilder _page = new();
    private readonly Dictionary<string, string> _details = [];
    private readonly List<Option> _sharedOptions;
    private readonly List<Argument> _sharedArguments;
    private readonly List<Type> _sharedRecords;

    /// <param name="details">The text of command-details.md, each of whose headings lists the commands that it is about.</param>
    private CommandReference(string details)
    {
        foreach (
            var heading in details
                .Split('\n')
                .Where(line => line.StartsWith("## ", StringComparison.Ordinal))
                .Select(line => line[3..])
        )
        {
            foreach (var command in heading.Split(", "))
                _details[command] = AnchorOf(heading);
        }
        var verbs = CommandTree.VerbsOf(_root).ToList();
        _sharedOptions = Shared(verbs.SelectMany(CommandTree.OptionsOf));
        _sharedArguments = Shared(verbs.SelectMany(verb => verb.Arguments));
        var uses = new Dictionary<Type, int>();
        foreach (var answer in JsonShape.Answers)
            CountUse(answer.Record, uses);
        _sharedRecords =
        [
            .. uses.Where(use => use.Value > 1 && JsonShape.KeysOf(use.Key).Count >= SharedFromKeys)
                .Select(use => use.Key)
                .OrderBy(NameOf, StringComparer.Ordinal),
        ];
    }

    // What help puts between single quotes, and options.
    [GeneratedRegex(
        @"(?<!\w)'(?<code>[^']+)'(?!\w)|(?<![\w-])(?<code>--[a-z][a-z0-9-]*|\$\{[^}]+\}|\w*__\w*)",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Code { get; }

    public static string Write(string details) => new CommandReference(details).WritePage();

    private string WritePage()
    {
        Paragraph("# Commands");
        Paragraph("<!-- Generated from src/Crux.Cli. Don't edit it: run CRUX_WRITE_REFERENCE=1 ./test cli -->");
        Paragraph(
            "This page has each command's options and the keys of its `--json`. For examples, run `crux COMMAND --help`."
        );
        Paragraph("[The crux command](cli.md) has roles, exit codes and the notation of the keys.");
        Paragraph("## Common options");
        Paragraph("Every command takes these:");
        Paragraph(string.Join('\n', CommandTree.OptionsOf(_root).Select(Describe)));
        Paragraph("A command also takes what is listed under it, and those of the following that its synopsis names:");
        Paragraph(string.Join('\n', _sharedArguments.Select(Describe).Concat(_sharedOptions.Select(Describe))));
        foreach (var (title, verbs) in CommandTable.Groups)
        {
            Paragraph($"## {title}");
            var commands = verbs
                .SelectMany(verb => CommandTree.VerbsOf(_root.Subcommands.Single(it => it.Name == verb.Name)))
                .ToList();
            foreach (var (index, command) in commands.Index())
                WriteCommand(command, commands.ElementAtOrDefault(index - 1));
        }
        Paragraph("## JSON objects");
        Paragraph(string.Join('\n', _sharedRecords.Select(record => $"- **{NameOf(record)}**: `{KeysOf(record)}`")));
        return _page.ToString().TrimEnd() + "\n";
    }

    private void WriteCommand(Command command, Command? previous)
    {
        var path = CommandTree.PathOf(command);
        var arguments = command.Arguments.Where(argument => !argument.Hidden).ToList();
        var options = CommandTree.OptionsOf(command).ToList();
        var details = _details.TryGetValue(path, out var anchor) ? $" [Details](command-details.md#{anchor})." : "";
        Paragraph($"### {path}");
        Paragraph(Prose(command.Description) + details);

        var own = OwnLinesOf(command);
        var isAsBefore = previous is not null && own.Count > 1 && !own.Except(OwnLinesOf(previous)).Any();
        var named = options.Where(option => isAsBefore || option.Required || IsShared(option)).ToList();
        // Without these, the synopsis would only repeat the list below it.
        if (isAsBefore || named.Count > 0 || !arguments.TrueForAll(IsOwn))
            Paragraph(
                $"`{string.Join(' ', ["crux", path, .. arguments.Select(Synopsis), .. named.Select(Synopsis)])}`"
            );
        Paragraph(
            isAsBefore ? $"They mean the same as for `{CommandTree.PathOf(previous!)}`." : string.Join('\n', own)
        );
        foreach (var (_, when, record) in JsonShape.Answers.Where(answer => answer.Command == path))
            Paragraph(
                $"{Prose($"JSON {when}".TrimEnd())}: {(_sharedRecords.Contains(record) ? $"[{NameOf(record)}](#json-objects)" : $"`{KeysOf(record)}`")}"
            );
    }

    private List<string> OwnLinesOf(Command command) =>
        [
            .. command
                .Arguments.Where(IsOwn)
                .Select(argument => $"- `{Synopsis(argument)}`: {Prose(argument.Description)}"),
            .. CommandTree
                .OptionsOf(command)
                .Where(option => !IsShared(option))
                .Select(option => Describe(option).Replace(WaitFails, "", StringComparison.Ordinal)),
        ];

    private bool IsOwn(Argument argument) =>
        !argument.Hidden && !string.IsNullOrEmpty(argument.Description) && !IsShared(argument);

    private void Paragraph(string text)
    {
        if (text.Length > 0)
            _page.Append(text).Append("\n\n");
    }

    private string KeysOf(Type record) =>
        string.Join(
            ", ",
            JsonShape
                .KeysOf(record)
                .Select(key =>
                {
                    var type = JsonShape.KindOf(key.Type) switch
                    {
                        "string" => "",
                        "object" => _sharedRecords.Contains(key.Type)
                            ? $":{NameOf(key.Type)}"
                            : $"{{{KeysOf(key.Type)}}}",
                        var kind => $":{kind}",
                    };
                    return $"{key.Name}{(key.IsArray ? "[]" : "")}{(key.IsNullable ? "?" : "")}{type}";
                })
        );

    // Of several meanings of one name, the most frequent.
    private static List<T> Shared<T>(IEnumerable<T> symbols)
        where T : Symbol =>
        [
            .. symbols
                .Where(symbol => !string.IsNullOrEmpty(symbol.Description))
                .GroupBy(symbol => (symbol.Name, symbol.Description))
                .Where(alike => alike.Count() >= SharedFromCommands)
                .OrderByDescending(alike => alike.Count())
                .Select(alike => alike.First())
                .DistinctBy(symbol => symbol.Name)
                .OrderBy(symbol => symbol.Name, StringComparer.Ordinal),
        ];

    private bool IsShared(Symbol symbol) =>
        _sharedOptions
            .Concat<Symbol>(_sharedArguments)
            .Any(it => it.Name == symbol.Name && it.Description == symbol.Description);

    private static void CountUse(Type record, Dictionary<Type, int> uses)
    {
        uses[record] = uses.GetValueOrDefault(record) + 1;
        if (uses[record] > 1)
            return;
        foreach (var key in JsonShape.KeysOf(record).Where(key => JsonShape.KindOf(key.Type) == "object"))
            CountUse(key.Type, uses);
    }

    private static string NameOf(Type record) =>
        $"{record.DeclaringType?.Name}{record.Name}".Replace("Json", "", StringComparison.Ordinal);

    private static string Synopsis(Argument argument)
    {
        var name =
            argument.Arity.MaximumNumberOfValues > 1 && !argument.Name.EndsWith('.')
                ? $"{argument.Name}..."
                : argument.Name;
        return argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue ? $"[{name}]" : name;
    }

    private static string Synopsis(Option option) => option.Required ? option.Name : $"[{option.Name}]";

    private static string Describe(Argument argument) => $"- `{argument.Name}`: {Prose(argument.Description)}";

    private static string Describe(Option option)
    {
        var value =
            option.ValueType == typeof(bool)
                ? ""
                : $" {option.HelpName ?? option.Name.TrimStart('-').ToUpperInvariant()}";
        // The defaults of the common options depend on the environment.
        var usual = option is { HasDefaultValue: true, Recursive: false } ? option.GetDefaultValue() : null;
        var suffix = usual is null or false or "" or Array ? "" : FormattableString.Invariant($". Default: {usual}");
        return $"- `{string.Join(", ", option.Aliases.Append(option.Name))}{value}`: {Prose(option.Description)}{suffix}";
    }

    private static string Prose(string? help) => Code.Replace((help ?? "").ReplaceLineEndings(" "), "`${code}`");

    private static string AnchorOf(string heading) =>
        heading.Replace(",", "", StringComparison.Ordinal).Replace(' ', '-');
}
