using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Globalization;
using Crux.Cli.Running;

namespace Crux.Cli.Startup;

/// <summary>The usual help, then examples, and for the whole command the exit codes.</summary>
internal sealed class TeachingHelp(HelpAction usual) : SynchronousCommandLineAction
{
    public static readonly IReadOnlyList<(string Line, string Purpose)> RootExamples =
    [
        ("crux apply compose.yaml --wait", "run a Compose project, or a .khan list"),
        ("crux ps --watch", "see what runs, as it changes"),
        ("crux why shop-web", "find out why a service is down"),
        ("crux logs --help", "the options and examples of one command"),
        ("crux members --json", "output for a script"),
    ];

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var code = command is RootCommand ? InvokeGrouped(parseResult) : usual.Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        var examples = command is TaughtCommand taught ? taught.Examples : command is RootCommand ? RootExamples : [];
        if (examples.Count > 0)
        {
            output.WriteLine("Examples:");
            var width = examples.Max(example => example.Line.Length);
            foreach (var (line, purpose) in examples)
                output.WriteLine($"  {line.PadRight(width)}  {purpose}");
            output.WriteLine();
        }
        if (command is RootCommand)
        {
            output.WriteLine("Exit codes: 0 done, 1 the answer is no, 2 usage, 3 no node there, 4 timeout, 5 refused, 130 interrupted");
            output.WriteLine();
        }
        return code;
    }

    // The library has no public way to change the sections of its help.
    private int InvokeGrouped(ParseResult parseResult)
    {
        var configuration = parseResult.InvocationConfiguration;
        var output = configuration.Output;
        using var standard = new StringWriter(CultureInfo.InvariantCulture);
        configuration.Output = standard;
        var code = usual.Invoke(parseResult);
        configuration.Output = output;
        output.Write(CommandGroups.Regroup(standard.ToString()));
        return code;
    }
}
