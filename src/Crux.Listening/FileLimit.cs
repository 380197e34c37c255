using System.Globalization;

namespace Crux.Listening;

/// <summary>How many files and sockets this process may have open.</summary>
public static class FileLimit
{
    private const string LimitsPath = "/proc/self/limits";
    private const string Line = "Max open files";

    /// <summary>The limit; null where there is none, or none can be read.</summary>
    public static long? Read()
    {
        // "Max open files            1024                 524288               files"
        var line = File.Exists(LimitsPath) ? File.ReadLines(LimitsPath).FirstOrDefault(line => line.StartsWith(Line, StringComparison.Ordinal)) : null;
        var words = line?[Line.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        // The runtime raises the soft limit to the hard one at its start.
        return words.Length >= 2 && long.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;
    }
}
