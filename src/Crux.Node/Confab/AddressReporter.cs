using System.Net;
using Crux.Services.Operator;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Confab;

/// <summary>Tells the log and the operator that a node has to leave its address. Event ids 1600 to 1609.</summary>
internal sealed partial class AddressReporter(ILogger logger, OperatorEvents events)
{
    public const string Category = "Crux.Confab";

    /// <summary>Tells it, and returns what was told.</summary>
    /// <param name="own">The address that is gone.</param>
    /// <param name="isGiven">Whether the operator chose it: then a new start takes no other.</param>
    public string Lost(NetAddress own, bool isGiven)
    {
        var address = own.ToIPAddress();
        var next = isGiven
            ? "It was given with --address (Crux:Address): give the new one, or bring this one back."
            : "Started again, it takes the address that the machine has then.";
        LogLost(address, AddressLoss.Patience.TotalSeconds, next);
        var told = $"No interface has had this node's address {address} for {AddressLoss.Patience.TotalSeconds:F0} s: the node ends. {next}";
        events.Publish("alarm", told);
        return told;
    }

    /// <summary>Tells that the machine has got an address which goes before the node's, and returns what was told.</summary>
    public string Outdone(NetAddress own, NetAddress better)
    {
        var told = $"This node has found no flock with an elected leader at {own.ToIPAddress()}, and the machine has got {better.ToIPAddress()}, which goes before that: the node ends, "
            + "to be started again there. To keep it where it is, give --address (Crux:Address).";
        LogOutdone(told);
        events.Publish("alarm", told);
        return told;
    }

    [LoggerMessage(EventId = 1600, Level = LogLevel.Error, Message = "No interface has had this node's address {Address} for {Seconds:F0} s: the node ends. {Next}")]
    private partial void LogLost(IPAddress address, double seconds, string next);

    [LoggerMessage(EventId = 1601, Level = LogLevel.Error, Message = "{Why}")]
    private partial void LogOutdone(string why);
}
