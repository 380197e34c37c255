using System.CommandLine;
using Crux.Cli.Running;
using Crux.Monitoring.Surveys;

namespace Crux.Cli.Monitoring;

/// <summary><c>--limit</c>: how many entries a survey of the flock returns.</summary>
internal static class LimitOption
{
    public static Option<int> Create(string description, int byDefault) =>
        new("--limit")
        {
            Description = description,
            HelpName = "N",
            DefaultValueFactory = _ => byDefault,
        };

    public static int Read(Values values, Option<int> limit) =>
        values.Get(limit) is >= 1 and <= SurveyMerge.MaxLimit and var count
            ? count
            : throw Values.Misuse($"--limit is from 1 to {SurveyMerge.MaxLimit}.");
}
