using Crux.Operations;

namespace Crux.Cli.Text;

/// <summary>Shows progress on stderr: one line that is rewritten on a screen, and elsewhere a changed line every few seconds.</summary>
internal sealed class ProgressLine(Terminal terminal, TimeProvider? time = null) : IProgressDisplay
{
    private static readonly TimeSpan ScreenPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly long _started = (time ?? TimeProvider.System).GetTimestamp();
    private readonly LiveLines _lines = new(terminal);
    private TimeSpan _shownAt;
    private string? _logged;
    private (string Verb, TransferMeter Meter)? _transfer;
    private int _shownLength;

    public bool HasRoomForLines => _lines.IsPossible;

    private TimeSpan Elapsed => _time.GetElapsedTime(_started);

    private bool IsDue => Elapsed - _shownAt >= (terminal.IsWatched ? ScreenPeriod : LogPeriod);

    public void Show(string text)
    {
        if (!IsDue)
            return;
        _shownAt = Elapsed;
        text = new Cell(text).Text;
        if (!terminal.IsWatched)
        {
            if (text != _logged)
                terminal.Error.WriteLine(text);
            _logged = text;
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
            _transfer = (verb, new TransferMeter(doneBytes, Elapsed));
        if (IsDue)
            Show($"{verb} {_transfer.Value.Meter.Describe(doneBytes, totalBytes, Elapsed)}{suffix}");
    }

    public void ShowLines(IEnumerable<string> lines) => _lines.Show(HasRoomForLines ? lines : []);

    /// <summary>Erases the line on a screen.</summary>
    public void Dispose()
    {
        _lines.Dispose();
        if (_shownLength > 0)
            terminal.Error.Write($"\r{new string(' ', _shownLength)}\r");
        _shownLength = 0;
    }
}
