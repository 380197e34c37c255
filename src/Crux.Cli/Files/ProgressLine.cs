using System.Diagnostics;
using Crux.Cli.Text;

namespace Crux.Cli.Files;

/// <summary>Shows progress on stderr: one line that is rewritten on a screen, and a new line every few seconds elsewhere.</summary>
internal sealed class ProgressLine(Terminal terminal) : IDisposable
{
    private static readonly TimeSpan ScreenPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private int _shownLength;

    public void Show(string text)
    {
        if (_sinceShown.Elapsed < (terminal.IsWatched ? ScreenPeriod : LogPeriod))
            return;
        _sinceShown.Restart();
        text = new Cell(text).Text;
        if (!terminal.IsWatched)
        {
            terminal.Error.WriteLine(text);
            return;
        }
        // A line that wraps can't be rewritten.
        text = text[..Math.Min(text.Length, (terminal.Width ?? Terminal.DefaultWidth) - 1)];
        terminal.Error.Write($"\r{text.PadRight(_shownLength)}");
        _shownLength = text.Length;
    }

    public void Show(string verb, long doneBytes, long totalBytes) =>
        Show($"{verb} {Words.Bytes((ulong)doneBytes)} of {Words.Bytes((ulong)totalBytes)} ({100 * doneBytes / Math.Max(1, totalBytes)}%)");

    /// <summary>Erases the line on a screen.</summary>
    public void Dispose()
    {
        if (_shownLength > 0)
            terminal.Error.Write($"\r{new string(' ', _shownLength)}\r");
        _shownLength = 0;
    }
}
