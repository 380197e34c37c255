using System.CommandLine;
using Crux.Cli.Running;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary>The options <c>--wait</c> and <c>--wait-timeout</c>.</summary>
/// <param name="mayForce">Whether the command also has <c>--force</c>.</param>
internal sealed class WaitOptions(string until, bool mayForce = false)
{
    private readonly Option<string?> _limit = new("--wait-timeout")
    {
        Description =
            "Stop waiting after this long without progress; implies --wait. Default: 2m, or an update's deadline",
        HelpName = "TIME",
    };

    private readonly Option<bool> _force = new("--force") { Description = "Don't wait for the approval of envoys" };

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = $"Wait until {until}; exit with 1 and the reason if that fails",
    };

    public void AddTo(Command command)
    {
        command.Add(_wait);
        command.Add(_limit);
        if (mayForce)
            command.Add(_force);
    }

    public WaitChoice Read(Values values)
    {
        var limit = values.GetDuration(_limit);
        return new(values.Get(_wait) || limit is not null, limit, mayForce && values.Get(_force));
    }
}
