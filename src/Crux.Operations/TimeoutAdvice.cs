namespace Crux.Operations;

/// <summary>Says whether a command that timed out may have changed something, and how to find out.</summary>
internal static class TimeoutAdvice
{
    /// <summary>A sentence with a leading space; empty for a command that only reads.</summary>
    /// <param name="path">The command, such as <c>node set</c>.</param>
    /// <param name="check">Its <see cref="OperationFacts.CheckWith"/>.</param>
    /// <param name="givesOrders">Whether it signs an order. A timeout after the order was sent is reported by <see cref="OperatorOrders"/>.</param>
    public static string For(string path, string? check, bool givesOrders) =>
        check is not null ? $" The change may still take effect: check with '{check}'."
        : path == "trust rotate" ? " The keys may still be replaced; it is safe to run the command again."
        : givesOrders ? " No order was sent, so it is safe to run the command again."
        : "";
}
