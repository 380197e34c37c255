using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Lists;
using Crux.Operations.Services;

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
        var (checkedPaths, formattedPaths) = (PathsArgument(), PathsArgument());
        var check = new TaughtCommand("check", "Shows all errors of lists.")
        {
            Arguments = { checkedPaths },
            Examples = [("crux khan check *.khan", "exit code 1 if there is one")],
        };
        check
            .Reads(terminal, options, values => values.Get(checkedPaths)!)
            .WithoutNode()
            .Answers(
                (_, paths, _) => Task.FromResult(KhanFiles.Check(paths)),
                KhanCheckJson.Of,
                (screen, _, files) => WriteCheck(screen, files)
            );
        var format = new TaughtCommand("fmt", "Rewrites lists with standard spacing and indentation.")
        {
            Arguments = { formattedPaths },
            Options = { onlyCheck },
            Examples = [("crux khan fmt shop.khan", "comments are kept")],
        };
        format
            .Reads(terminal, options, values => (Paths: values.Get(formattedPaths)!, OnlyCheck: values.Get(onlyCheck)))
            .WithoutNode()
            .Replies<KhanFormatJson>(
                (_, request, reply, _) => Task.FromResult(Format(reply, request.Paths, request.OnlyCheck))
            );
        return new TaughtCommand("khan", "Checks and formats lists, without a flock.")
        {
            Subcommands = { check, format },
            Examples = [("crux khan check shop.khan", "before you apply it")],
        };
    }

    private static Argument<string[]> PathsArgument() =>
        new("FILE") { Description = "A list", Arity = ArgumentArity.OneOrMore };

    private static int Format(IReply reply, string[] paths, bool onlyCheck)
    {
        var ((files, changed), code, _) = KhanFiles.Format(paths, onlyCheck);
        if (changed is null)
            reply.Answer(() => KhanCheckJson.Of(files), terminal => WriteCheck(terminal, files));
        else
            reply.Answer(
                () => new KhanFormatJson(changed),
                terminal =>
                    changed.ForEach(path =>
                        terminal.Out.WriteLine($"{path}: {(onlyCheck ? "not formatted" : "formatted")}")
                    )
            );
        return code;
    }

    private static void WriteCheck(Terminal terminal, List<ListFile> files)
    {
        foreach (var file in files)
        {
            foreach (var error in file.Errors)
                terminal.Error.WriteLine(file.Render(error));
            terminal.Out.WriteLine(
                $"{file.Path}: {(file.Errors.Count > 0 ? PlacementText.Count(file.Errors.Count, "error") : $"ok, {PlacementText.Count(file.List.Services.Count, "service")}")}"
            );
        }
    }
}
