namespace Crux.Cli.Api;

/// <summary>The node that a server asks, and as whom. It is fixed at the start, and no request can change it.</summary>
/// <param name="Options">The command-line options that say so.</param>
/// <param name="Horde">The horde in which it was started, and stays; empty for none.</param>
internal sealed record ApiTarget(
    string FlockId,
    string? KeyPath,
    string Horde,
    TimeSpan Timeout,
    IReadOnlyList<string> Options
)
{
    public const string NoKey = "Changes need an operator key. Start crux again with --operator-key FILE.";

    public static ApiTarget Of(CommandRun run, GlobalOptions options, NodeConnection node, string flockId)
    {
        var keyPath = run.Parsed.GetValue(options.OperatorKey) is { Length: > 0 } path ? path : null;
        (string Name, string? Value)[] given =
        [
            run.Host is { } host ? (options.Host.Name, host) : (options.Socket.Name, run.SocketPath),
            (options.OperatorKey.Name, keyPath),
            (options.NodeId.Name, run.Parsed.GetValue(options.NodeId)),
        ];
        return new(
            flockId,
            keyPath,
            node.Horde,
            run.Timeout,
            [.. given.Where(it => !string.IsNullOrEmpty(it.Value)).Select(it => $"{it.Name}={it.Value}")]
        );
    }
}
