using System.CommandLine;
using Crux.Compose;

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
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.GuardAsync(_ => Task.FromResult(Import(run, project.Read(run))), token);
            }
        );
        return command;
    }

    private static int Import(CommandRun run, ComposeOptions options)
    {
        var translation = new ProjectList(run, options).Translation;
        // Applying the list sets no secret, as applying the Compose file does.
        var secrets = translation
            .Secrets.Where(secret => secret.Value is not null)
            .GroupBy(secret => secret.Api)
            .Select(own => new Message(
                MessageKind.Todo,
                new(options.Files[0], 1),
                "",
                "secrets",
                $"Applying the Compose file sets the secrets of {own.Key}. For the list, run 'crux secret set {own.Key} KEY' for {string.Join(", ", own.Select(it => it.Key))}."
            ));
        translation = translation with { Messages = [.. translation.Messages, .. secrets] };
        run.Answer(
            () => ProjectReport.JsonOf(translation),
            terminal =>
            {
                terminal.Out.Write(translation.Text);
                ProjectReport.Write(terminal, translation.Messages);
            }
        );
        return ExitCode.Ok;
    }
}
