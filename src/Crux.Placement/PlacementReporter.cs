using Microsoft.Extensions.Logging;

namespace Crux.Placement;

/// <summary>The log of proctor and dean: events 6300-6399 and 6700-6799, category <c>Crux.Placement</c>.</summary>
public sealed partial class PlacementReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Placement");

    [LoggerMessage(
        EventId = 6301,
        Level = LogLevel.Information,
        Message = "This node is now the scheduler, in epoch {Epoch}."
    )]
    public partial void TermBegan(ulong epoch);

    [LoggerMessage(EventId = 6302, Level = LogLevel.Information, Message = "This node is no longer the scheduler.")]
    public partial void TermEnded();

    [LoggerMessage(
        EventId = 6303,
        Level = LogLevel.Debug,
        Message = "The scheduler can't use the store, and will try again: {Problem}"
    )]
    public partial void StoreUnavailable(string problem);

    [LoggerMessage(
        EventId = 6304,
        Level = LogLevel.Debug,
        Message = "The connection to the scheduler ended: {Problem}"
    )]
    public partial void LinkEnded(string problem);

    [LoggerMessage(EventId = 6305, Level = LogLevel.Warning, Message = "This node can't run {Id}: {Reason}")]
    public partial void Refused(string id, string reason);

    [LoggerMessage(EventId = 6306, Level = LogLevel.Warning, Message = "{Problem}")]
    public partial void ShareFileProblem(string problem);

    [LoggerMessage(
        EventId = 6307,
        Level = LogLevel.Debug,
        Message = "The supervisor did not take a request for {Id}, which will be repeated: {Problem}"
    )]
    public partial void PicketUnavailable(string id, string problem);

    [LoggerMessage(
        EventId = 6308,
        Level = LogLevel.Warning,
        Message = "The scheduler is on hold. {Reason} See 'crux hold'."
    )]
    private partial void HoldBegan(string reason);

    [LoggerMessage(EventId = 6309, Level = LogLevel.Information, Message = "The scheduler's hold has ended.")]
    private partial void HoldEnded();

    /// <param name="reason">Null if there is no hold any more.</param>
    public void HoldChanged(string? reason)
    {
        if (reason is null)
            HoldEnded();
        else
            HoldBegan(reason);
    }

    [LoggerMessage(EventId = 6700, Level = LogLevel.Warning, Message = "{Id} keeps its old files for now: {Problem}")]
    public partial void FilesDelayed(string id, string problem);

    [LoggerMessage(
        EventId = 6701,
        Level = LogLevel.Information,
        Message = "Operator {Name} runs 'crux {Command}' on this node."
    )]
    public partial void Commanded(string name, string command);

    [LoggerMessage(
        EventId = 6770,
        Level = LogLevel.Information,
        Message = "The step {Step} of a move is done for the volumes of {Owner}."
    )]
    public partial void VolumesChanged(string owner, Contracts.Instances.VolumeChangeKind step);

    [LoggerMessage(
        EventId = 6771,
        Level = LogLevel.Warning,
        Message = "The step {Step} of a move fails for the volumes of {Owner}: {Problem}"
    )]
    public partial void VolumeChangeDelayed(string owner, Contracts.Instances.VolumeChangeKind step, string problem);

    [LoggerMessage(
        EventId = 6780,
        Level = LogLevel.Information,
        Message = "The step {Step} is done for this node's copy of {Owner}."
    )]
    public partial void CopyStepDone(string owner, Contracts.Instances.ReplicaCommand step);

    [LoggerMessage(
        EventId = 6781,
        Level = LogLevel.Warning,
        Message = "This node's copy of {Owner} has a problem after the step {Step}: {Problem}"
    )]
    public partial void CopyStepFails(string owner, Contracts.Instances.ReplicaCommand step, string problem);

    [LoggerMessage(
        EventId = 6782,
        Level = LogLevel.Information,
        Message = "The store now says that {Primary} has the primary copy of {Owner}, and that the copy on {Secondary} is {State}."
    )]
    public partial void CopiesRecorded(string owner, string primary, string secondary, string state);

    [LoggerMessage(
        EventId = 6783,
        Level = LogLevel.Debug,
        Message = "The node with the other copy of a folder has not answered: {Problem}"
    )]
    public partial void KeysNotExchanged(string problem);
}
