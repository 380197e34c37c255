using System.Globalization;

namespace Crux.System.Tests.Guests;

/// <summary>One acknowledged operation, as <c>clients.py</c> prints it. Times are seconds of the monotonic clock.</summary>
/// <param name="Kind">"write", "read" or "answer".</param>
/// <param name="Position">Where a write went in the log, or the highest position that a read saw.</param>
internal sealed record Operation(
    string Workload,
    string Kind,
    int Node,
    double Start,
    double End,
    long Position,
    string Id
)
{
    public bool IsWrite => Kind == "write";

    public static Operation Parse(string line)
    {
        var words = line.Split(' ');
        var culture = CultureInfo.InvariantCulture;
        return new(
            words[0],
            words[1],
            int.Parse(words[2], culture),
            double.Parse(words[3], culture),
            double.Parse(words[4], culture),
            long.Parse(words[5], culture),
            words[6]
        );
    }
}
