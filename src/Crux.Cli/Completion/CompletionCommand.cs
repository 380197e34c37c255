using System.CommandLine;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Completion;

/// <summary><c>crux completion</c>: the shell's side of completion. The words come from crux itself, so they are never out of date.</summary>
internal static class CompletionCommand
{
    /// <summary>How long a completion may ask the node for names; a shell that waits longer feels broken.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var shell = new Argument<string>("SHELL") { Description = "bash, zsh or fish" };
        shell.AcceptOnlyFromAmong([.. ShellScript.Shells]);
        var command = new TaughtCommand("completion", "Prints a shell completion script.")
        {
            Examples =
            [
                ("source <(crux completion bash)", "this shell; add it to ~/.bashrc to keep it"),
                ("crux completion zsh > \"${fpath[1]}/_crux\"", "for zsh"),
                ("crux completion fish > ~/.config/fish/completions/crux.fish", "for fish"),
            ],
        };
        command.Add(shell);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            var name = parsed.GetValue(shell)!;
            var script = ShellScript.For(name);
            return run.GuardAsync(
                _ =>
                {
                    run.Answer(() => new CompletionJson(name, script), to => to.Out.Write(script));
                    return Task.FromResult(ExitCode.Ok);
                },
                token);
        });
        return command;
    }
}
