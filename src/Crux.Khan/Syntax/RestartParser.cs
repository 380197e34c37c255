using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the rest of a <c>restart</c> or <c>retry</c> line.</summary>
internal sealed class RestartParser(TokenReader tokens, ValueParser values)
{
    private const int MaxRetries = 1_000;

    public ProgramSettings ReadRule(ProgramSettings program)
    {
        var rule = Rule();
        if (rule != RestartRule.OnFailure || !tokens.TryTake("attempts"))
            return program with { Restart = rule, IsRestartDefault = TryTakeDefault() };

        var attempts = values.Whole(1, MaxRetries, "a number of attempts", "restart on-failure attempts 3");
        var countsAll = tokens.TryTake("in");
        if (countsAll)
            tokens.Expect("all", "restart on-failure attempts 3 in all");
        return program with { Restart = rule, StartAttempts = attempts, CountsAllAttempts = countsAll };
    }

    public ProgramSettings ReadRetries(ProgramSettings program)
    {
        var retries = values.Whole(0, MaxRetries, "a number of retries", "retry 3");
        return program with { Retries = retries, IsRestartDefault = TryTakeDefault() };
    }

    private bool TryTakeDefault()
    {
        if (!tokens.TryTake("by"))
            return false;
        tokens.Expect("default", "restart never by default");
        return true;
    }

    private RestartRule Rule() =>
        tokens.TryTake("always") ? RestartRule.Always
        : tokens.TryTake("on-failure") ? RestartRule.OnFailure
        : tokens.TryTake("never") ? RestartRule.Never
        : throw tokens.Unexpected(
            "'always', 'on-failure', 'never' or 'unhealthy'",
            "restart on-failure",
            "always",
            "on-failure",
            "never",
            "unhealthy"
        );
}
