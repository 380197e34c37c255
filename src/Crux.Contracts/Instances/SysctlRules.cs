namespace Crux.Contracts.Instances;

/// <summary>Says which kernel settings belong to a container's own namespaces. It does no IO.</summary>
public static class SysctlRules
{
    private const int MaxLength = 200;

    private static readonly string[] OfIpc =
    [
        "kernel.msgmax",
        "kernel.msgmnb",
        "kernel.msgmni",
        "kernel.sem",
        "kernel.shmall",
        "kernel.shmmax",
        "kernel.shmmni",
        "kernel.shm_rmid_forced",
    ];

    /// <summary>Only a container with a private network of its own can have such a setting.</summary>
    public static bool IsOfNetwork(string name) => name.StartsWith("net.", StringComparison.Ordinal);

    /// <summary>Whether the setting concerns only the container, and not its node.</summary>
    public static bool IsOwn(string name) =>
        name.Length <= MaxLength
        // The runtime makes a path of the name, which must stay below /proc/sys.
        && name.Split('.')
            .All(part => part.Length > 0 && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-'))
        && (IsOfNetwork(name) || OfIpc.Contains(name) || name.StartsWith("fs.mqueue.", StringComparison.Ordinal));

    /// <summary>Whether the text can be the value of one.</summary>
    public static bool IsValue(string text) =>
        text.Length is > 0 and <= MaxLength && !text.Any(c => char.IsControl(c) && c != '\t');
}
