using Crux.Operations;

namespace Crux.Cli.Text;

/// <summary>Several lines on a screen's stderr, which each call replaces.</summary>
internal sealed class LiveLines(Terminal terminal) : IDisposable
{
    /// <summary>Lines that have scrolled off the screen can't be replaced.</summary>
    private const int MaxLines = 22;

    private List<string> _shown = [];

    public bool IsPossible => terminal.IsWatched && terminal.Variable("TERM") is not (null or "dumb");

    public void Show(IEnumerable<string> lines)
    {
        var width = (terminal.Width ?? Terminal.DefaultWidth) - 1;
        var next = lines.Take(MaxLines).Select(line => Words.Printable(line[..Math.Min(line.Length, width)])).ToList();
        if (!next.SequenceEqual(_shown))
            terminal.Error.Write(
                $"{(_shown.Count > 0 ? $"\e[{_shown.Count}A" : "")}\r\e[J{string.Concat(next.Select(line => line + "\n"))}"
            );
        _shown = next;
    }

    public void Dispose() => Show([]);
}
