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

    /// <summary>The command in a document; null if it has none. The signature is not checked.</summary>
    public static NodeCommand? Read(ReadOnlyMemory<byte> document) => new Document(document).Parse(NodeCommand.Parser);

    /// <summary>The verb and its target, without arguments.</summary>
    public static string Describe(NodeCommand command) =>
        command.HasExec ? $"exec {command.Exec}" : $"volume rm {command.RemoveVolume}";

    /// <summary>An action in a horde's audit trail, without the arguments if it is a <c>crux exec</c>.</summary>
    public static string HideArguments(string action) =>
        action.Split(' ', 3) is ["exec", var instance, _] ? $"exec {instance} {HiddenArguments}" : action;
}
