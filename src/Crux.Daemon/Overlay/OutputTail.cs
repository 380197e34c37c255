using System.Text;

namespace Crux.Daemon.Overlay;

/// <summary>The last lines that a process wrote.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class OutputTail
{
    /// <summary>Older output is dropped.</summary>
    private const int MaxBytes = 4096,
        MaxLines = 30;

    private readonly List<byte> _bytes = [];

    public void Add(ReadOnlySpan<byte> output)
    {
        lock (_bytes)
        {
            _bytes.AddRange(output);
            _bytes.RemoveRange(0, Math.Max(0, _bytes.Count - MaxBytes));
        }
    }

    public override string ToString()
    {
        lock (_bytes)
            return string.Join(
                '\n',
                Encoding
                    .UTF8.GetString([.. _bytes])
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .TakeLast(MaxLines)
            );
    }
}
