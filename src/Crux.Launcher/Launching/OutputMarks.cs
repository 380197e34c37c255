namespace Crux.Launcher.Launching;

/// <summary>What Crux writes into an instance's output where some of it is missing.</summary>
public static class OutputMarks
{
    public const string Removed = "[crux: earlier output was removed] ";

    public const string Off = "[crux: the service has 'logs off', so its output is not kept]";

    public static string Cut(long bytes) => $" [crux: {bytes} more bytes of this line were cut]";

    public static string Skipped(long bytes) => $"[crux: {bytes} bytes were removed before they were read] ";

    public static string Dropped(long bytes) => $"[crux: {bytes} bytes were dropped, because the disk refused them]";
}
