using Crux.Intent.Lists;

namespace Crux.Placement.Commands;

/// <summary>How a <see cref="NodeCommand"/> is signed and shown.</summary>
public static class CommandFormat
{
    /// <summary>The kind of its signed document.</summary>
    public const string Kind = "node command v1";

    /// <summary>What the role view sees instead of a command's arguments.</summary>
    public const string HiddenArguments = "(arguments hidden from the role view)";

    /// <summary>A longer command is refused, because the audit trail keeps all of it.</summary>
    public const int MaxCommandBytes = 4 << 10;

    private const string Exec = "exec",
        OneOff = "exec --fresh",
        CopyTo = "cp to",
        CopyFrom = "cp from";

    /// <summary>The command in a document; null if it has none. The signature is not checked.</summary>
    public static NodeCommand? Read(ReadOnlyMemory<byte> document) => new Document(document).Parse(NodeCommand.Parser);

    /// <summary>The full name of the instance, the service or the volume that a command acts on; empty for input.</summary>
    public static string TargetOf(NodeCommand command) =>
        command.OneOff is { } place ? $"{place.Service}.{place.Index}" : command.Exec + command.RemoveVolume;

    /// <summary>The verb and its target, without arguments.</summary>
    public static string Describe(NodeCommand command)
    {
        var verb = command switch
        {
            { Copy.Inward: true } => CopyTo,
            { Copy: not null } => CopyFrom,
            { OneOff: not null } => OneOff,
            { HasExec: true } => Exec,
            _ => "volume rm",
        };
        return $"{verb} {TargetOf(command)}";
    }

    /// <summary>All that an operator has chosen besides the target. The role view does not see it.</summary>
    public static IReadOnlyList<string> ArgumentsOf(NodeCommand command)
    {
        if (command.Copy is { } copy)
            return copy.SourceName.Length > 0 ? [copy.Path, $"(source: {copy.SourceName})"] : [copy.Path];
        string[] user = command.User.Length > 0 ? ["--user", command.User] : [];
        string[] entrypoint = command.WithoutEntrypoint ? ["--entrypoint", ""] : [];
        string[] options = [.. user, .. entrypoint];
        return options.Length > 0 ? [.. options, "--", .. command.Arguments] : command.Arguments;
    }

    /// <summary>An action in a horde's audit trail, without the arguments if it is one of these commands.</summary>
    public static string HideArguments(string action)
    {
        string[] verbs = [OneOff, Exec, CopyTo, CopyFrom];
        var verb = Array.Find(verbs, it => action.StartsWith($"{it} ", StringComparison.Ordinal));
        return verb is not null && action[(verb.Length + 1)..].Split(' ', 2) is [var target, _]
            ? $"{verb} {target} {HiddenArguments}"
            : action;
    }
}
