namespace Crux.Plumbing.Archives;

/// <summary>The only two file modes in an artifact: 0644 and 0755.</summary>
internal static class ArchiveModes
{
    public const UnixFileMode Plain =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    public const UnixFileMode Executable = Plain | RunBits;

    private const UnixFileMode RunBits =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static bool IsExecutable(UnixFileMode mode) => (mode & RunBits) != 0;

    public static UnixFileMode Of(bool executable) => executable ? Executable : Plain;
}
