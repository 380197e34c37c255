using System.CommandLine;

namespace Crux.Cli.Running;

/// <summary>What was typed.</summary>
internal sealed class CommandLineValues(ParseResult parsed) : Values
{
    public override T? Get<T>(Option<T> option)
        where T : default => parsed.GetValue(option);

    public override T? Get<T>(Argument<T> argument)
        where T : default => parsed.GetValue(argument);

    public override bool Has(Symbol symbol) =>
        symbol is Option option
            ? parsed.GetResult(option) is { Implicit: false }
            : parsed.GetResult(symbol) is { Tokens.Count: > 0 };
}
