using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Compose;
using Crux.Operations.Lists;

namespace Crux.Cli.Compose;

/// <summary><c>crux import</c>: prints the list for a Compose project. It needs no flock.</summary>
internal static class ImportCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("import", "Prints a Compose file as a list, without a flock.")
        {
            Examples =
            [
                ("crux import compose.yaml > shop.khan", "'crux apply compose.yaml' needs no import"),
                ("crux import -f compose.yaml -f prod.yaml", "exit code 1 if something can't be translated"),
            ],
        };
        var project = new ProjectOptions(
            command,
            "FILE",
            "A Compose file. Default: compose.yaml or docker-compose.yml",
            isRequired: false
        );
        command
            .Reads(terminal, options, project.Read)
            .WithoutNode()
            .Answers(ComposeProjects.ImportAsync, ProjectReport.JsonOf, (screen, _, translation) =>
                Write(screen, translation)
            );
        return command;
    }

    private static void Write(Terminal terminal, Translation translation)
    {
        terminal.Out.Write(translation.Text);
        ProjectReport.LinesOf(translation.Messages).ForEach(terminal.Error.WriteLine);
    }
}
