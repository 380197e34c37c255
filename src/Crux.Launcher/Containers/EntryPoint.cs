using System.Text.RegularExpressions;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Launcher.Containers;

/// <summary>Joins an image's ENTRYPOINT and CMD with what the list or an operator gives. It does no IO.</summary>
internal static partial class EntryPoint
{
    [GeneratedRegex(@"\$\{?[@*0-9]")]
    private static partial Regex ScriptArgument { get; }

    /// <exception cref="InstanceRefusedException">The entry point would ignore a one-off command.</exception>
    public static string[] ArgumentsOf(
        Invocation invocation,
        IReadOnlyList<string> imageEntrypoint,
        IReadOnlyList<string> imageCommand
    )
    {
        var given = invocation.Arguments;
        string[] own = given[0].Length > 0 ? [.. given] : [.. imageEntrypoint, .. given.Skip(1)];
        if (invocation.Appended is not { } appended)
            return given is [""] ? [.. own, .. imageCommand] : own;
        // Such a script is the service itself, which would then run a second time on its data.
        return IgnoresArguments(own)
            ? throw new InstanceRefusedException(
                "The entry point is a shell script that ignores the command, and would start the service itself. Add --entrypoint ''."
            )
            : [.. own, .. appended];
    }

    private static bool IgnoresArguments(string[] words)
    {
        var afterShell = words
            .SkipWhile(word => Path.GetFileName(word) is not ("sh" or "bash" or "ash" or "dash"))
            .Skip(1)
            .ToList();
        var options = afterShell.TakeWhile(word => word.StartsWith('-')).ToList();
        var hasScript = options.Exists(word =>
            word is [_, not '-', ..] && word.Contains('c', StringComparison.Ordinal)
        );
        var script = hasScript ? afterShell.ElementAtOrDefault(options.Count) : null;
        return script is not null && !ScriptArgument.IsMatch(script);
    }
}
