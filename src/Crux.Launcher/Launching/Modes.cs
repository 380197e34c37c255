namespace Crux.Launcher.Launching;

/// <summary>The file modes that the launcher uses.</summary>
public static class Modes
{
    /// <summary>0700.</summary>
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>0711.</summary>
    public const UnixFileMode Searchable = Private | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>0444.</summary>
    public const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>0555.</summary>
    public const UnixFileMode Runnable =
        Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>0777.</summary>
    public const UnixFileMode Open = Listable | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>7777.</summary>
    public const UnixFileMode All = Open | UnixFileMode.SetUser | UnixFileMode.SetGroup | UnixFileMode.StickyBit;

    /// <summary>0755.</summary>
    public const UnixFileMode Listable = Runnable | UnixFileMode.UserWrite;
}
