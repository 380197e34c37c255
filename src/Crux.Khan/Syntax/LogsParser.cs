using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the rest of <c>logs keep 14d size 2GiB</c>. Either part may be left out. Or of <c>logs off</c>.</summary>
internal sealed class LogsParser(TokenReader tokens, ValueParser values)
{
    private const long MinBytes = 1 << 20;

    public ProgramSettings Read(ProgramSettings program)
    {
        if (tokens.TryTake("off"))
            return program with { DiscardsOutput = true };
        if (!tokens.Next.Is("keep") && !tokens.Next.Is("size"))
            throw tokens.Unexpected("'keep', 'size' or 'off'", "logs keep 14d size 2GiB");
        var keep = tokens.TryTake("keep")
            ? values.Duration(TimeSpan.FromHours(1), TimeSpan.FromDays(365), "from 1h to 365d")
            : default;
        return program with { KeepLogs = keep, LogBytes = tokens.TryTake("size") ? Size() : 0 };
    }

    private long Size()
    {
        var number = tokens.Next;
        var bytes = values.Size("keep");
        return bytes >= MinBytes
            ? bytes
            : throw new SyntaxException(number, "This size is too small for logs.", "Write 1MiB or more.");
    }
}
