using System.CommandLine;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary>The options that make <see cref="ListConditions"/>.</summary>
internal static class ConditionOptions
{
    public static Option<long?> Revision() =>
        new("--if-revision")
        {
            Description = "Only if the applied list has this revision; 0 for no list",
            HelpName = "N",
        };

    public static Option<string?> Plan() =>
        new Option<string?>("--if-plan")
        {
            Description = "Only if nothing has changed since the plan with this planId in its JSON",
            HelpName = "ID",
        };
}
