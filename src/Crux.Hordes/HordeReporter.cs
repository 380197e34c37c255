using Crux.Intent.Hordes;
using Microsoft.Extensions.Logging;

namespace Crux.Hordes;

/// <summary>The log of hordes: events 6900-6999, category <c>Crux.Hordes</c>.</summary>
internal sealed partial class HordeReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Hordes");

    [LoggerMessage(
        EventId = 6900,
        Level = LogLevel.Warning,
        Message = "The copy of the hordes in {Path} can't be used, so a restart needs the store nodes: {Problem}"
    )]
    public partial void FileProblem(string path, string problem);

    [LoggerMessage(
        EventId = 6901,
        Level = LogLevel.Warning,
        Message = "Operator {Name} was refused {Path} in the horde '{Horde}'."
    )]
    public partial void Refused(string name, string path, string horde);

    [LoggerMessage(EventId = 6902, Level = LogLevel.Debug, Message = "The peer {Peer} can't be reached: {Problem}")]
    public partial void PeerUnreachable(string peer, string problem);

    [LoggerMessage(
        EventId = 6903,
        Level = LogLevel.Warning,
        Message = "This is missing from 'crux audit', because the store did not take it: {Action}"
    )]
    public partial void NotRecorded(HordeAction action);

    [LoggerMessage(
        EventId = 6904,
        Level = LogLevel.Warning,
        Message = "The horde '{Horde}' has no {Api}, so its callers reach the flock's own. If that is meant, have them call crux://{Flock}/{Api}."
    )]
    public partial void FellBack(string horde, string api, string flock);
}
