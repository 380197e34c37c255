namespace Crux.Cli;

/// <summary>Says whether a command that timed out may have changed something, and how to find out.</summary>
internal static class TimeoutAdvice
{
    /// <summary>A sentence with a leading space; empty for a command that only reads.</summary>
    /// <param name="path">The command, such as <c>node set</c>.</param>
    /// <param name="givesOrders">Whether it signs an order. A timeout after the order was sent is reported by <see cref="OperatorOrders"/>.</param>
    public static string For(string path, bool givesOrders) => CheckFor(path) is { } check
        ? $" The change may still take effect: check with '{check}'."
        : path == "trust rotate" ? " The keys may still be replaced; it is safe to run the command again."
        : givesOrders ? " No order was sent, so it is safe to run the command again." : "";

    private static string? CheckFor(string path) => path switch
    {
        "node set" or "node unset" => "crux members --attributes",
        "log set" => "crux log list",
        "info put" or "info delete" or "info txn" => "crux info get KEY",
        "run" or "apply" or "delete" => "crux lists",
        "restart" or "rebalance" or "node drain" or "node undrain" => "crux ps",
        "hold release" or "node forget" => "crux hold",
        "publish" => "crux muster",
        _ => null,
    };
}
