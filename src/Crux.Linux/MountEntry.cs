using System.Text.RegularExpressions;

namespace Crux.Linux;

/// <summary>One line of <c>/proc/PID/mountinfo</c>.</summary>
/// <param name="Device">The file system's numbers, such as "8:1".</param>
/// <param name="Root">The path within the file system that is mounted.</param>
/// <param name="Point">Where the process sees it.</param>
/// <param name="Options">Those of the file system.</param>
public sealed partial record MountEntry(
    string Device,
    string Root,
    string Point,
    bool IsWritable,
    string Type,
    string Options
)
{
    [GeneratedRegex(@"\\([0-7]{3})")]
    private static partial Regex Escape { get; }

    /// <summary>Leaves out what is malformed. A later mount covers an earlier one at the same point.</summary>
    public static IEnumerable<MountEntry> Parse(IEnumerable<string> mountInfo) =>
        from line in mountInfo
        let fields = line.Split(' ')
        let dash = Array.IndexOf(fields, "-")
        where dash > 5 && dash + 3 < fields.Length
        select new MountEntry(
            fields[2],
            Unescape(fields[3]),
            Unescape(fields[4]),
            fields[5].StartsWith("rw", StringComparison.Ordinal),
            fields[dash + 1],
            fields[dash + 3]
        );

    private static string Unescape(string path) =>
        Escape.Replace(path, match => $"{(char)Convert.ToByte(match.Groups[1].Value, fromBase: 8)}");
}
