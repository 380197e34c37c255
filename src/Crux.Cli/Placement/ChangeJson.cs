namespace Crux.Cli.Placement;

/// <summary>The answer of a command that changes intent.</summary>
internal sealed record ChangeJson(bool Changed, long Revision, bool Done, List<InstanceJson> Instances)
{
    public List<UpdateJson> Updates { get; init; } = [];
}
