using Microsoft.Extensions.Logging;

namespace Crux.Overlay;

/// <summary>The log of updates of fulcrum: events 6500-6549, category <c>Crux.Overlay</c>.</summary>
internal sealed partial class OverlayReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Overlay");

    [LoggerMessage(
        EventId = 6501,
        Level = LogLevel.Information,
        Message = "Handing over to {Build}. Instances keep running."
    )]
    public partial void HandingOver(string build);

    [LoggerMessage(
        EventId = 6502,
        Level = LogLevel.Information,
        Message = "This node now runs {Build}, and will start it at every boot."
    )]
    public partial void Confirmed(string build);

    [LoggerMessage(
        EventId = 6503,
        Level = LogLevel.Information,
        Message = "The update of fulcrum is now {Phase}. See 'crux update status fulcrum'."
    )]
    public partial void PhaseChanged(OverlayPhase phase);

    [LoggerMessage(EventId = 6504, Level = LogLevel.Warning, Message = "{Problem}")]
    public partial void StateUnreadable(string problem);
}
