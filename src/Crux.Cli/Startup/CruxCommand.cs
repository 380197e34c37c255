using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Crux.Cli.Completion;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Plumbing.Archives;

namespace Crux.Cli.Startup;

/// <summary>The whole command line: builds it, reads it, runs it.</summary>
internal static class CruxCommand
{
    /// <summary>How long a command may take to end after Ctrl-C.</summary>
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(2);

    /// <summary>Runs one command line and returns its exit code.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments,
        Terminal terminal,
        CancellationToken cancellationToken = default
    )
    {
        var options = new GlobalOptions(terminal);
        var firstWord = arguments.Count > 0 ? arguments[0] : "";
        var root = Build(terminal, options, firstWord);
        if (firstWord.StartsWith("[suggest", StringComparison.Ordinal))
            NameCompletion.AddTo(root, terminal, options);
        var parsed = Parse(root, arguments);
        if (Placement.ExecCommand.FromRun(arguments, parsed) is { } oneOff)
            return await RunAsync(oneOff, terminal, cancellationToken);
        try
        {
            // A context changes the defaults of options, which parsing has already read.
            if (parsed.Action is not TeachingHelp && options.ChooseContext(parsed))
                parsed = Parse(root, arguments);
        }
        catch (Failure failure)
        {
            return new CommandRun(terminal, options, parsed).Refuse(failure.ExitCode, failure.Message);
        }
        var configuration = new InvocationConfiguration
        {
            Output = terminal.Out,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = Farewell,
        };
        // The command would use another file or value than was meant. The argument may be a secret, so it is not shown.
        if (arguments.ToList().FindIndex(NameText.IsDamaged) is >= 0 and var place)
        {
            var text = $"Argument {place + 1} is not valid UTF-8. Rename the file, or convert the text.";
            return new CommandRun(terminal, options, parsed).Refuse(ExitCode.Usage, text);
        }
        if (parsed.Action is ParseErrorAction)
            return Misread(parsed, new CommandRun(terminal, options, parsed), root);
        if (MistypedWords.OptionAsName(parsed) is { } stray)
        {
            var guess = Typos.Closest(stray, MistypedWords.WordsOf(parsed.CommandResult.Command, root)) is { } word
                ? $" Did you mean '{word}'?"
                : "";
            return new CommandRun(terminal, options, parsed).Refuse(
                ExitCode.Usage,
                $"'{stray}' is not an option of this command.{guess}"
            );
        }
        return await parsed.InvokeAsync(configuration, cancellationToken);
    }

    /// <summary>The tree of all commands, or only of the one that <paramref name="firstWord"/> names.</summary>
    internal static RootCommand Build(Terminal terminal, GlobalOptions options, string? firstWord = null)
    {
        var root = new RootCommand(
            "Runs programs on a flock and manages it, through this machine's fulcrum daemon or the one at --host."
        )
        {
            options.Context,
            options.Socket,
            options.OperatorKey,
            options.Host,
            options.NodeId,
            options.Horde,
            options.Json,
            options.Timeout,
        };
        foreach (var verb in CommandTable.For(firstWord))
            root.Add(verb.Create(terminal, options));
        var help = root.Options.OfType<HelpOption>().Single();
        // Words of another system: a path begins with a slash here.
        foreach (var alias in help.Aliases.Where(alias => alias.StartsWith('/')).ToList())
            help.Aliases.Remove(alias);
        help.Action = new TeachingHelp((HelpAction)help.Action!);
        // 'crux' alone is a question too.
        root.SetAction(parsed => help.Action is TeachingHelp teaching ? teaching.Invoke(parsed) : ExitCode.Usage);
        return root;
    }

    private static ParseResult Parse(RootCommand root, IReadOnlyList<string> arguments)
    {
        var parsed = root.Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        // The arguments of these commands are users' text, in which @word is not the name of a response file.
        var readsFiles =
            arguments.Any(argument => argument.StartsWith('@'))
            && CommandPath.Of(parsed).Split(' ')[0] is not ("info" or "manifest" or "run" or "exec" or "begat");
        return readsFiles ? root.Parse(arguments) : parsed;
    }

    private static int Misread(ParseResult parsed, CommandRun run, RootCommand root)
    {
        var command = parsed.CommandResult.Command;
        var path = command is RootCommand ? "crux" : $"crux {CommandPath.Of(parsed)}";
        var typo = parsed
            .UnmatchedTokens.Select(token => Typos.Closest(token, MistypedWords.WordsOf(command, root)))
            .FirstOrDefault(word => word is not null);
        // The library lists choices one a line; an error is a sentence here.
        var problem = parsed
            .Errors[0]
            .Message.TrimEnd('.')
            .ReplaceLineEndings("\n")
            .Replace(":\n\t", ": ", StringComparison.Ordinal)
            .Replace("\n\t", ", ", StringComparison.Ordinal);
        // And the name of a C# type helps nobody.
        if (problem.IndexOf(" as expected type ", StringComparison.Ordinal) is > 0 and var end)
            problem = problem[..end];
        if (path == "crux run" && parsed.Tokens.All(token => token.Value != "--as"))
            problem += ". For a one-off command of a service, write: crux run --rm SERVICE -- COMMAND";
        return run.Refuse(
            ExitCode.Usage,
            typo is null
                ? $"{problem}. See '{path} --help'."
                : $"{problem}. Did you mean '{typo}'? See '{path} --help'."
        );
    }
}
