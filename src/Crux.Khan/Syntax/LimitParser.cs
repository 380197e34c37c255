using System.Globalization;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings <c>cpu</c>, <c>memory</c> and <c>reserve</c> of one block.</summary>
internal sealed class LimitParser(TokenReader tokens)
{
    private const int MaxCores = 1_024;
    private const long MinMemoryBytes = 4 << 20;

    private readonly ValueParser _values = new(tokens);
    private readonly Dictionary<string, Token> _reserved = [];

    public int Cpu()
    {
        var number = tokens.Expect(TokenKind.Number, "a number of cores", "cpu 0.5");
        var (text, millisPerUnit) = number.Text.EndsWith('m') ? (number.Text[..^1], 1) : (number.Text, 1_000);
        return
            double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
            && value * millisPerUnit is >= 10 and <= MaxCores * 1_000
            ? (int)Math.Round(value * millisPerUnit)
            : throw new SyntaxException(
                number,
                $"{number.Quoted} can't be a number of cores.",
                $"Write one from 0.01 to {MaxCores} with a decimal point, such as 0.5, or thousandths, such as 500m."
            );
    }

    public long Memory()
    {
        var number = tokens.Next;
        var bytes = _values.Size();
        return bytes >= MinMemoryBytes
            ? bytes
            : throw new SyntaxException(number, "No program starts in so little memory.", "Give it at least 4MiB.");
    }

    public ProgramSettings Reserve(ProgramSettings program)
    {
        var word = tokens.Next;
        var kind = Array.Find(["cpu", "memory"], tokens.TryTake)
            ?? throw tokens.Unexpected("'cpu' or 'memory'", "reserve cpu 0.25", "cpu", "memory");
        if (!_reserved.TryAdd(kind, word))
            throw new SyntaxException(word, $"The block already has 'reserve {kind}'.", "Remove one of the two lines.");
        var isNothing = tokens.Next is { Kind: TokenKind.Number, Text: "0" };
        if (isNothing)
            tokens.Take();
        return kind == "cpu"
            ? program with
            {
                ReservedCpuMillis = isNothing ? 0 : Cpu(),
            }
            : program with
            {
                ReservedMemoryBytes = isNothing ? 0 : _values.Size(),
            };
    }

    /// <summary>Reports what only the whole block shows.</summary>
    public void Check(ProgramSettings program)
    {
        if (program.CpuMillis > 0 && program.BookedCpuMillis > program.CpuMillis)
            ReportExcess("cpu");
        if (program.MemoryBytes > 0 && program.BookedMemoryBytes > program.MemoryBytes)
            ReportExcess("memory");
    }

    private void ReportExcess(string kind) =>
        tokens.Report(
            _reserved[kind],
            $"It reserves more {kind} than its limit lets it use.",
            $"Reserve less, or raise '{kind}'."
        );
}
