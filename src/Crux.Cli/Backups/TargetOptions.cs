using System.CommandLine;
using Crux.Cli.Running;
using Crux.Operations.Backups;

namespace Crux.Cli.Backups;

/// <summary>How a command names a target.</summary>
internal sealed class TargetOptions
{
    public Argument<string> Url { get; } =
        new Argument<string>("URL")
        {
            Description = "https://HOST/BUCKET[/PREFIX], or a directory that the voters share",
        };

    public Option<string?> Region { get; } =
        new("--region") { Description = "The bucket's region, if it needs one", HelpName = "NAME" };

    public TargetPlace Read(Values values) => new(values.GetNonEmpty(Url)!, values.Get(Region));
}
