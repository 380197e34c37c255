using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the setting <c>ulimit</c>.</summary>
internal sealed class UlimitParser(TokenReader tokens)
{
    private const string Example = "ulimit nofile 65536, or with a higher hard limit: ulimit nofile 1024 hard 65536";

    /// <summary>With fewer descriptors no program can load its libraries.</summary>
    private const int MinOpenFiles = 16;

    // Not 'nice' and 'rtprio': with them one instance could take the processors from the whole machine.
    private static readonly string[] Counts = ["nofile", "nproc", "locks", "sigpending"];
    private static readonly string[] Sizes = ["as", "core", "data", "fsize", "memlock", "msgqueue", "stack"];
    private static readonly string[] Resources = [.. Counts, .. Sizes, "cpu"];

    private readonly ValueParser _values = new(tokens);

    public ProgramSettings Read(ProgramSettings program)
    {
        var name = tokens.Next;
        var resource = Array.Find(Resources, tokens.TryTake)
            ?? throw tokens.Unexpected($"a resource ({string.Join(", ", Resources)})", Example, Resources);
        if (program.Ulimits.Any(limit => limit.Resource == resource))
            throw new SyntaxException(
                name,
                $"The block already has 'ulimit {resource}'.",
                "Remove one of the two lines."
            );
        var soft = Value(resource);
        var (at, hard) = (tokens.AfterNext, tokens.TryTake("hard") ? Value(resource) : soft);
        return hard >= soft
            ? program with
            {
                Ulimits = [.. program.Ulimits, new(resource, soft, hard)],
            }
            : throw new SyntaxException(
                at,
                "The hard limit is below the soft one.",
                $"Write the lower one first: {Example}"
            );
    }

    private ulong Value(string resource)
    {
        var token = tokens.Next;
        if (resource == "nofile" && token.Is("unlimited"))
            throw new SyntaxException(token, "Linux has no unlimited 'nofile'.", "Write a number, such as 65536.");
        if (tokens.TryTake("unlimited"))
            return ProcessLimit.Unlimited;
        if (token.Kind != TokenKind.Number)
            throw tokens.Unexpected("a limit, or 'unlimited'", Example, "unlimited");
        if (resource == "cpu")
            return (ulong)
                _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(365), "from 1s to 365d").TotalSeconds;
        if (Counts.Contains(resource))
            return (ulong)
                _values.Whole(
                    resource == "nofile" ? MinOpenFiles : 0,
                    int.MaxValue,
                    $"a limit of '{resource}'",
                    Example
                );
        // Other numbers need a unit, because shells count in KiB or blocks, and Docker in bytes.
        if (token.Text != "0")
            return (ulong)_values.Size(before: "hard");
        tokens.Take();
        return 0;
    }
}
