namespace Crux.Operations;

/// <summary>What the advice in an error message needs to know of the operation that failed.</summary>
/// <param name="Command">Its command, such as <c>node set</c>.</param>
/// <param name="CheckWith">The command that shows whether it took effect although it timed out.</param>
public sealed record OperationFacts(
    string Command,
    string? CheckWith = null,
    bool GivesOrders = false,
    bool TakesHorde = false
)
{
    /// <summary>False for a request of the API or the dashboard, whose reader can't add an option.</summary>
    public bool HasCommandLine { get; init; } = true;
}
