using System.CommandLine;
using System.Text.RegularExpressions;

namespace Crux.Cli.Api;

/// <summary>One key of a request: an argument or an option of its command, or something that only the API has.</summary>
internal sealed partial record ApiParameter(string Name, ParameterKind Kind, string Description)
{
    private static readonly Type[] WholeTypes =
    [
        typeof(int),
        typeof(int?),
        typeof(uint),
        typeof(uint?),
        typeof(long),
        typeof(long?),
        typeof(ulong),
        typeof(ulong?),
    ];

    public static ApiParameter Files { get; } =
        new("files", ParameterKind.Folder, "The files that it names, such as templates, by relative path");

    public static ApiParameter Input { get; } = new("input", ParameterKind.Text, "The command's standard input");

    /// <summary>Null for one that only the API has.</summary>
    public Symbol? Symbol { get; init; }

    public bool IsMany { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>Whether the value is the name of something on this machine, or of a place that it would reach with its credentials.</summary>
    public bool IsLocal { get; init; }

    [GeneratedRegex("[A-Za-z0-9]+")]
    private static partial Regex Word { get; }

    public static ApiParameter Of(Argument argument) =>
        Of(argument, argument.Name, argument.ValueType, argument.Arity) with
        {
            IsRequired = argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue,
        };

    public static ApiParameter Of(Option option) =>
        Of(option, option.HelpName ?? "", option.ValueType, option.Arity) with
        {
            IsRequired = option.Required,
        };

    // The help's name for the value says whether it is a path, so a new option needs no entry here.
    private static ApiParameter Of(Symbol symbol, string valueName, Type type, ArgumentArity arity)
    {
        var words = Word.Matches(symbol.Name.ToLowerInvariant()).Select(match => match.Value);
        var name = string.Concat(
            words.Select((word, index) => index == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..])
        );
        var kind =
            type == typeof(bool) ? ParameterKind.Flag
            : WholeTypes.Contains(type) ? ParameterKind.Whole
            : valueName is "FILE" or "PATH" ? ParameterKind.File
            : ParameterKind.Text;
        var namesPlace = Word.Matches(valueName)
            .Any(word => word.Value is "FILE" or "PATH" or "DIR" or "DIRECTORY" or "FOLDER" or "URL");
        return new(name, kind, symbol.Description ?? "")
        {
            Symbol = symbol,
            IsMany = arity.MaximumNumberOfValues > 1,
            IsLocal =
                symbol.Name == "--out" || (namesPlace && kind != ParameterKind.File && valueName != "RELATIVE-PATH"),
        };
    }
}
