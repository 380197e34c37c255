using System.CommandLine;
using System.CommandLine.Completions;
using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>The arguments and options of one command, from the command line or from a request of the API.</summary>
/// <remarks>The checks are here and not in the parser, so that they hold for both. Each throws a <see cref="Failure"/>.</remarks>
internal abstract class Values
{
    public static Failure Misuse(string problem) => new(ExitCode.Usage, problem);

    /// <summary>Its default if it is not given.</summary>
    public abstract T? Get<T>(Option<T> option);

    /// <inheritdoc cref="Get{T}(Option{T})"/>
    public abstract T? Get<T>(Argument<T> argument);

    /// <summary>Whether the caller has given it.</summary>
    public abstract bool Has(Symbol symbol);

    /// <summary>Refuses an empty word, which is what a shell makes of a variable that nobody has set.</summary>
    public T? GetNonEmpty<T>(Option<T> option) => NonEmpty(option, Get(option));

    /// <inheritdoc cref="GetNonEmpty{T}(Option{T})"/>
    public T? GetNonEmpty<T>(Argument<T> argument) => NonEmpty(argument, Get(argument));

    /// <summary>Refuses a word that is not among its <c>CompletionSources</c>.</summary>
    public T? GetChoice<T>(Option<T> option) => Chosen(option.CompletionSources, Get(option));

    /// <inheritdoc cref="GetChoice{T}(Option{T})"/>
    public T? GetChoice<T>(Argument<T> argument) => Chosen(argument.CompletionSources, Get(argument));

    /// <summary>Null if it is not given.</summary>
    public TimeSpan? GetDuration(Option<string?> option)
    {
        if (Get(option) is not { } text)
            return null;
        return DurationText.TryParse(text, out var span, out var problem) ? span : throw Misuse(problem);
    }

    private T NonEmpty<T>(Symbol symbol, T value) =>
        Has(symbol) && value is "" or string[] { Length: 1 } and [""]
            ? throw Misuse($"{symbol.Name} is empty. Perhaps a variable is not set")
            : value;

    private static T Chosen<T>(IEnumerable<Func<CompletionContext, IEnumerable<CompletionItem>>> sources, T value)
    {
        var choices = sources
            .SelectMany(source => source(CompletionContext.Empty))
            .Select(choice => choice.Label)
            .ToList();
        return value is string word && !choices.Contains(word)
            ? throw Misuse(
                $"Argument '{word}' not recognized. Must be one of: {string.Join(", ", choices.Select(choice => $"'{choice}'"))}"
            )
            : value;
    }
}
