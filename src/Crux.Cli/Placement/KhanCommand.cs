using System.CommandLine;
using System.Text;
using Crux.Khan;
using Crux.Plumbing;

namespace Crux.Cli.Placement;

/// <summary><c>crux khan check</c> and <c>crux khan fmt</c>. Neither needs a flock.</summary>
internal static class KhanCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var onlyCheck = new Option<bool>("--check")
        {
            Description = "Change nothing; exit with 1 if a file is not formatted",
        };
        var check = Verb(
            "check",
            "Shows all errors of lists.",
            ("crux khan check *.khan", "exit code 1 if there is one"),
            Check
        );
        var format = Verb(
            "fmt",
            "Rewrites lists with standard spacing and indentation.",
            ("crux khan fmt shop.khan", "comments are kept"),
            (run, files) => Format(run, files, run.Parsed.GetValue(onlyCheck))
        );
        format.Add(onlyCheck);
        return new TaughtCommand("khan", "Checks and formats lists, without a flock.")
        {
            Subcommands = { check, format },
            Examples = [("crux khan check shop.khan", "before you apply it")],
        };

        Command Verb(
            string name,
            string description,
            (string, string) example,
            Func<CommandRun, List<ListFile>, int> action
        )
        {
            var paths = new Argument<string[]>("FILE") { Description = "A list", Arity = ArgumentArity.OneOrMore };
            var command = new TaughtCommand(name, description) { Arguments = { paths }, Examples = [example] };
            command.SetAction(
                (parsed, token) =>
                {
                    var run = new CommandRun(terminal, options, parsed);
                    return run.GuardAsync(
                        _ => Task.FromResult(action(run, [.. parsed.GetValue(paths)!.Select(ListFile.Read)])),
                        token
                    );
                }
            );
            return command;
        }
    }

    private static int Check(CommandRun run, List<ListFile> files)
    {
        run.Answer(
            () =>
                new KhanCheckJson([
                    .. files.SelectMany(file => file.Errors.Select(error => KhanErrorJson.Of(file.Path, error))),
                ]),
            terminal =>
            {
                foreach (var file in files)
                {
                    file.WriteErrors(terminal, file.Errors);
                    terminal.Out.WriteLine(
                        $"{file.Path}: {(file.Errors.Count > 0 ? PlacementText.Count(file.Errors.Count, "error") : $"ok, {PlacementText.Count(file.List.Services.Count, "service")}")}"
                    );
                }
            }
        );
        return files.Exists(file => file.Errors.Count > 0) ? ExitCode.No : ExitCode.Ok;
    }

    private static int Format(CommandRun run, List<ListFile> files, bool onlyCheck)
    {
        if (files.Exists(file => file.List.Errors.Count > 0))
            return Check(run, files);
        var changed = files
            .Select(file => (file.Path, Bytes: Encoding.UTF8.GetBytes(KhanFormatter.Format(file.Text))))
            .Where(file => !File.ReadAllBytes(file.Path).SequenceEqual(file.Bytes))
            .ToList();
        foreach (var (path, bytes) in onlyCheck ? [] : changed)
        {
            var target = File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path;
            var mode = File.GetUnixFileMode(target);
            DurableFile.Replace(target, bytes);
            File.SetUnixFileMode(target, mode);
        }
        run.Answer(
            () => new KhanFormatJson([.. changed.Select(file => file.Path)]),
            terminal =>
                changed.ForEach(file =>
                    terminal.Out.WriteLine($"{file.Path}: {(onlyCheck ? "not formatted" : "formatted")}")
                )
        );
        return onlyCheck && changed.Count > 0 ? ExitCode.No : ExitCode.Ok;
    }
}
