using Microsoft.Extensions.Logging;

namespace Crux.Store;

/// <summary>The log messages of group info.</summary>
internal sealed partial class InfoReporter(ILogger logger)
{
    public const string Category = "Crux.Info";

    [LoggerMessage(
        EventId = 6000,
        Level = LogLevel.Information,
        Message = "The store was created with the store nodes {Keepers}."
    )]
    public partial void Created(string keepers);

    [LoggerMessage(EventId = 6001, Level = LogLevel.Information, Message = "This node leads the store in term {Term}.")]
    public partial void Leading(long term);

    [LoggerMessage(
        EventId = 6002,
        Level = LogLevel.Information,
        Message = "Node {Node} is copying the store to become a store node."
    )]
    public partial void LearnerAdded(string node);

    [LoggerMessage(EventId = 6003, Level = LogLevel.Information, Message = "Node {Node} is now a store node.")]
    public partial void Promoted(string node);

    [LoggerMessage(
        EventId = 6004,
        Level = LogLevel.Information,
        Message = "A replica on node {Node} was removed from the store nodes."
    )]
    public partial void Removed(string node);

    [LoggerMessage(
        EventId = 6005,
        Level = LogLevel.Information,
        Message = "This node is not a store node, and has deleted its log."
    )]
    public partial void Retired();

    [LoggerMessage(
        EventId = 6006,
        Level = LogLevel.Warning,
        Message = "The store can't use {Path}, and will try again: {Problem}"
    )]
    public partial void DiskFailed(string path, string problem);

    [LoggerMessage(
        EventId = 6007,
        Level = LogLevel.Error,
        Message = "The log of the store was moved to {Path}, because {Damage}. This node's old replica no longer votes."
    )]
    public partial void LogDamaged(string path, string damage);

    [LoggerMessage(
        EventId = 6008,
        Level = LogLevel.Warning,
        Message = "The flock's uuid is no longer {Uuid}. This node stops using that flock's store, and keeps its files."
    )]
    public partial void FlockLeft(Id128 uuid);

    [LoggerMessage(
        EventId = 6009,
        Level = LogLevel.Warning,
        Message = "The store was restored from a backup. This node now uses generation {Generation}."
    )]
    public partial void Restored(long generation);

    [LoggerMessage(
        EventId = 6010,
        Level = LogLevel.Warning,
        Message = "{Path} was rewritten from memory, because {Damage}. Check the disk."
    )]
    public partial void LogRepaired(string path, string damage);

    [LoggerMessage(
        EventId = 6011,
        Level = LogLevel.Warning,
        Message = "Node {Node} did not catch up with the store, and does not become a store node for now. Run 'crux doctor' on it."
    )]
    public partial void LearnerGivenUp(string node);
}
