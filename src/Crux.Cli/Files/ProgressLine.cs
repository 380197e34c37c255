using System.Diagnostics;
using Crux.Cli.Text;

namespace Crux.Cli.Files;

/// <summary>Shows progress on stderr: one line that is rewritten on a screen, and a new line every few seconds elsewhere.</summary>
internal sealed class ProgressLine(Terminal terminal) : IDisposable
{
    private static readonly TimeSpan ScreenPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private (string Verb, TransferMeter Meter)? _transfer;
    private int _shownLength;

    private bool IsDue => _sinceShown.Elapsed >= (terminal.IsWatched ? ScreenPeriod : LogPeriod);

    public void Show(string text)
    {
        if (!IsDue)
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

    /// <param name="totalBytes">0 if it is unknown.</param>
    public void Show(string verb, long doneBytes, long totalBytes, string suffix = "")
    {
        if (_transfer?.Verb != verb)
            _transfer = (verb, new TransferMeter(doneBytes, _clock.Elapsed));
        if (IsDue)
            Show($"{verb} {_transfer.Value.Meter.Describe(doneBytes, totalBytes, _clock.Elapsed)}{suffix}");
    }

    /// <summary>Erases the line on a screen.</summary>
    public void Dispose()
    {
        if (_shownLength > 0)
            terminal.Error.Write($"\r{new string(' ', _shownLength)}\r");
        _shownLength = 0;
    }
}
