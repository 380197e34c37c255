using System.CommandLine;
using Crux.Cli.Running;
using Crux.Monitoring.Alerts.Rules;
using Crux.Operations.Alerts;

namespace Crux.Cli.Alerts;

/// <summary><c>--list</c> and <c>--kind</c>, which say which problems count.</summary>
internal sealed class ChoiceOptions
{
    public Option<string[]> Lists { get; } =
        new("--list") { Description = "Only the problems of these lists' services", HelpName = "LIST,..." };

    public Option<string[]> Kinds { get; } =
        new("--kind")
        {
            Description = "Only these kinds of problems, such as service, node, backup or disk-full",
            HelpName = "KIND,...",
        };

    public AlertChoice Read(Values values)
    {
        var choice = new AlertChoice(Split(values.GetNonEmpty(Lists)), Split(values.GetNonEmpty(Kinds)));
        return choice.Kinds.Select(AlertKinds.FindProblem).FirstOrDefault(it => it is not null) is { } problem
            ? throw Values.Misuse(problem.TrimEnd('.'))
            : choice;
    }

    private static List<string> Split(string[]? given) =>
        [.. (given ?? []).SelectMany(word => word.Split(',', StringSplitOptions.TrimEntries)).Distinct()];
}
