using System.CommandLine;
using Crux.Cli.Compose;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Consents;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary><c>crux node consent</c>: root allows a list what it needs of this machine.</summary>
internal static class NodeConsentCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var lines = new Option<string[]>("--line")
        {
            Description = "A line of the consent file, as a todo of 'crux plan' shows it; can be repeated",
            HelpName = "LINE",
        };
        var path = new Option<string?>("--consent")
        {
            Description = "The consent file, if fulcrum has this option. Default: /etc/crux/consent",
            HelpName = "FILE",
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Add the lines without asking" };
        var command = new TaughtCommand(
            "consent",
            "Shows what a list needs of this machine, and adds it to the consent file. Run it as root on the node.",
            Traits.InHorde
        )
        {
            Examples =
            [
                ("crux node consent shop", "for an applied list; it asks first"),
                ("crux node consent compose.yaml --yes", "before the apply, from a script"),
                ("crux node consent --line 'capability NET_ADMIN'", "one line"),
            ],
        };
        var project = new ProjectOptions(
            command,
            "LIST",
            "An applied list, or a Compose or khan file",
            isRequired: false
        );
        Array.ForEach<Option>([lines, path, yes], command.Add);
        command
            .Reads(terminal, options, RequestOf)
            .WithoutNode(request => !request.NamesAppliedList)
            .Answers(
                (session, request, stop) =>
                    NodeConsent.GiveAsync(session, request, missing => Show(session.Caller, missing), stop),
                Write
            );
        return command;

        ConsentRequest RequestOf(Values values)
        {
            var source = project.Read(values) is not { Target: null, Files: [] } and var named ? named : null;
            return source is not null || values.Has(lines)
                ? new(source, values.Get(lines) ?? [], values.GetNonEmpty(path), values.Get(yes))
                : throw Values.Misuse("Name a list or its file, or give --line");
        }
    }

    private static void Show(ICaller caller, IReadOnlyList<ConsentLineJson> missing)
    {
        foreach (var (line, services, allows) in missing)
        {
            var users = services.Count > 0 ? $"For {PlacementText.Names(services)}. " : "";
            caller.Report(line);
            caller.Report($"    {users}A container can then {allows}.");
        }
    }

    private static void Write(Terminal terminal, ConsentRequest request, ConsentJson answer)
    {
        if (answer.Added)
            terminal.Out.WriteLine($"Added {PlacementText.Count(answer.Missing.Count, "line")} to {answer.File}.");
        else if (answer.Missing.Count == 0)
            terminal.Out.WriteLine($"{answer.File} lacks nothing for that.");
        if (answer.Missing.Count == 0 && request.NamesAppliedList)
            terminal.Out.WriteLine(
                "For a change that is not applied yet, name its file, or give each line with --line."
            );
    }
}
