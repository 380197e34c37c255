using Microsoft.Extensions.Logging;

namespace Crux.Ingress;

/// <summary>What the ingress writes to the daemon's log.</summary>
internal sealed partial class IngressReporter(ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Crux.Ingress");

    [LoggerMessage(EventId = 7501, Level = LogLevel.Information, Message = "{Host} has a new certificate.")]
    public partial void Issued(string host);

    [LoggerMessage(
        EventId = 7502,
        Level = LogLevel.Warning,
        Message = "No certificate was issued for {Host}. {Reason}"
    )]
    public partial void OrderFailed(string host, string reason);
}
