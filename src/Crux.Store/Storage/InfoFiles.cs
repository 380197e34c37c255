using Crux.Store.Wire;

namespace Crux.Store.Storage;

/// <summary>Where a node keeps group info for one flock uuid. There are two folders, so that a node whose log is wiped still knows that the store exists.</summary>
internal sealed class InfoFiles(string flockDirectory, Id128 uuid)
{
    private readonly string _logs = Path.Combine(flockDirectory, "info");

    public string BirthPath => Path.Combine(flockDirectory, "info-birth", $"{uuid}.birth");

    /// <summary>A restored store has a log of its own, so that no replica of the replaced one takes part in it.</summary>
    public DiskLogFile LogOf(Birth? birth) =>
        new(
            Path.Combine(
                _logs,
                birth is { Generation: > 0 }
                    ? $"{uuid}.{Convert.ToHexStringLower(birth.Store.Span)}.log"
                    : $"{uuid}.log"
            )
        );

    /// <summary>The logs of this uuid, or of all others; none if the folder can't be read.</summary>
    public string[] FindLogs(bool ofThisFlock)
    {
        try
        {
            return Directory.Exists(_logs)
                ?
                [
                    .. Directory
                        .GetFiles(_logs, "*.log")
                        .Where(log =>
                            Path.GetFileName(log).StartsWith($"{uuid}.", StringComparison.Ordinal) == ofThisFlock
                        ),
                ]
                : [];
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Deletes the logs of replaced stores, except for the last, which is kept for inspection.</summary>
    public void RetireLogs(DiskLogFile? current)
    {
        try
        {
            foreach (var log in FindLogs(ofThisFlock: true).Where(log => log != current?.Path))
                File.Move(log, Path.Combine(_logs, $"{uuid}.replaced"), overwrite: true);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Nothing opens such a log again, so it only takes up space.
        }
    }
}
