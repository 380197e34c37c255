using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the <c>scale</c> and <c>sleep</c> lines of one block.</summary>
internal sealed class LoadParser(TokenReader tokens)
{
    private const string Example = "scale by cpu 70%";

    /// <summary>A limited instance can't use more than 100%, so a higher target would hardly ever be passed.</summary>
    private const int MaxCpuPercent = 90;

    private const int MaxRequests = 100_000;

    private readonly ValueParser _values = new(tokens);
    private Token? _down;

    /// <summary>Reads what follows <c>scale</c>.</summary>
    public LoadRule ReadScale(Token word, LoadRule rule)
    {
        if (tokens.TryTake("down"))
        {
            RefuseSecond(word, "scale down", _down is not null);
            _down = word;
            return rule with { DownAfter = ReadDelay("scale down after 5m") };
        }
        if (!tokens.TryTake("by"))
            throw tokens.Unexpected("'by' or 'down'", Example, "by", "down");
        if (tokens.TryTake("requests"))
        {
            RefuseSecond(word, "scale by requests", rule.Requests > 0);
            return rule with
            {
                Requests = _values.Whole(1, MaxRequests, "a number of requests", "scale by requests 20"),
            };
        }
        if (!tokens.TryTake("cpu"))
            throw tokens.Unexpected("'cpu' or 'requests'", Example, "cpu", "requests");
        RefuseSecond(word, "scale by cpu", rule.CpuPercent > 0);
        var percent = _values.Whole(1, MaxCpuPercent, "a percentage of the 'cpu' line", Example);
        tokens.Expect("%", Example);
        return rule with { CpuPercent = percent };
    }

    /// <summary>Reads what follows <c>sleep</c>.</summary>
    public LoadRule ReadSleep(LoadRule rule) => rule with { SleepAfter = ReadDelay("sleep after 10m") };

    /// <summary>Call it at the end of the block.</summary>
    public void Check(LoadRule rule)
    {
        if (_down is not null && !rule.Scales && tokens.Errors.Count == 0)
            tokens.Report(_down, "'scale down' has no effect without 'scale by'.", $"Add a line such as: {Example}");
    }

    private static void RefuseSecond(Token word, string setting, bool isSet)
    {
        if (isSet)
            throw new SyntaxException(word, $"The block already has '{setting}'.", "Remove one of the two lines.");
    }

    private TimeSpan ReadDelay(string example)
    {
        tokens.Expect("after", example);
        return _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(30), "from 1s to 30d");
    }
}
