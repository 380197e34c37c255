using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the steps of an <c>update</c> setting.</summary>
internal sealed class UpdateParser(TokenReader tokens)
{
    private const int MaxSteps = 16;
    private const string Example = "update canary 1 for 2m, 25%, all";

    private readonly ValueParser _values = new(tokens);

    public List<UpdateStep> Read()
    {
        List<UpdateStep> steps = [Step()];
        while (tokens.TryTake(","))
        {
            var (at, step) = (tokens.Next, Step());
            if (steps.Count == MaxSteps)
                throw new SyntaxException(
                    at,
                    $"An update has at most {MaxSteps} steps.",
                    "Remove some; the last step repeats."
                );
            if (step.IsCanary)
                throw new SyntaxException(at, "Only the first step can be a canary.", "Remove the word 'canary' here.");
            if (
                steps[^1] is { IsPercent: true, Amount: 100 }
                || (!steps[^1].IsCanary && step.IsPercent == steps[^1].IsPercent && step.Amount <= steps[^1].Amount)
            )
                throw new SyntaxException(
                    at,
                    "This step adds no instance.",
                    "Each step is a total, so let them grow: update 10%, 50%, all"
                );
            steps.Add(step);
        }
        return steps[^1].IsCanary ? [.. steps, UpdatePolicy.Quarter] : steps;
    }

    private UpdateStep Step()
    {
        var step = new UpdateStep(100, IsPercent: true, IsCanary: tokens.TryTake("canary"));
        if (!tokens.TryTake("all"))
        {
            var number =
                tokens.Next.Kind == TokenKind.Number
                    ? tokens.Take()
                    : throw tokens.Unexpected("a count, a percentage or 'all'", Example, "canary", "all");
            step = tokens.TryTake("%")
                ? step with
                {
                    Amount = ValueParser.Whole(number, 1, 100, "a percentage"),
                }
                : step with
                {
                    Amount = ValueParser.Whole(number, 1, KhanList.MaxCount, "a count"),
                    IsPercent = false,
                };
        }
        return tokens.TryTake("for")
            ? step with
            {
                Hold = _values.Duration(TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(7), "from 1ms to 7d"),
            }
            : step;
    }
}
